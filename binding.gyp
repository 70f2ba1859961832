{
  "target_defaults": {
    "cflags": [
      "-O2",
      "-Wall",
      "-Wextra",
      "-Wformat",
      "-Werror=format-security",
      "-U_FORTIFY_SOURCE",
      "-D_FORTIFY_SOURCE=2",
      "-fstack-protector-strong",
      "-fstack-clash-protection",
      "-fPIC"
    ],
    "ldflags": [
      "-Wl,-z,relro",
      "-Wl,-z,now"
    ]
  },
  "targets": [
    {
      "target_name": "socket",
      "sources": [
        "drivers/linux/socket.c",
        "drivers/linux/socket-io.c",
        "drivers/linux/timer.c",
        "drivers/linux/courier.c",
        "drivers/linux/crypto.c",
        "drivers/linux/later.c",
        "drivers/linux/spin.c",
        "drivers/linux/syscalls.c",
        "drivers/linux/disk.c",
        "drivers/linux/line.c",
        "drivers/linux/spawn.c"
      ],
      "cflags": ["-fvisibility=hidden"]
    },
    {
      "target_name": "baton-keeper",
      "type": "executable",
      "sources": [
        "drivers/keeper/keeper.c",
        "drivers/keeper/request.c",
        "drivers/keeper/run.c",
        "drivers/keeper/tree.c",
        "drivers/keeper/news.c",
        "drivers/keeper/launcher.c",
        "drivers/keeper/user.c",
        "drivers/keeper/confine.c",
        "drivers/keeper/init.c",
        "drivers/keeper/exists.c"
      ],
      "ldflags": ["-pie"]
    },
    {
      "target_name": "baton-device",
      "type": "executable",
      "sources": ["drivers/keeper/device.c"],
      "ldflags": ["-pie"]
    }
  ]
}
