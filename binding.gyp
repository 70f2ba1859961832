{
  "targets": [
    {
      "target_name": "socket",
      "sources": [
        "drivers/linux/socket.c",
        "drivers/linux/courier.c",
        "drivers/linux/crypto.c",
        "drivers/linux/later.c",
        "drivers/linux/spin.c",
        "drivers/linux/syscalls.c",
        "drivers/linux/disk.c",
        "drivers/linux/line.c",
        "drivers/linux/spawn.c"
      ],
      "cflags": ["-Wall", "-Wextra", "-O2"]
    },
    {
      "target_name": "baton-keeper",
      "type": "executable",
      "sources": [
        "drivers/keeper/keeper.c",
        "drivers/keeper/run.c",
        "drivers/keeper/tree.c",
        "drivers/keeper/news.c",
        "drivers/keeper/launcher.c",
        "drivers/keeper/user.c",
        "drivers/keeper/confine.c",
        "drivers/keeper/init.c",
        "drivers/keeper/exists.c"
      ],
      "cflags": ["-Wall", "-Wextra", "-O2"]
    },
    {
      "target_name": "baton-device",
      "type": "executable",
      "sources": ["drivers/keeper/device.c"],
      "cflags": ["-Wall", "-Wextra", "-O2"]
    }
  ]
}
