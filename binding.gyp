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
        "drivers/linux/native/socket.c",
        "drivers/linux/native/socket-io.c",
        "drivers/linux/native/timer.c",
        "drivers/linux/native/request-thread.c",
        "drivers/linux/native/crypto.c",
        "drivers/linux/native/later.c",
        "drivers/linux/native/spin.c",
        "drivers/linux/native/syscalls.c",
        "drivers/linux/native/disk.c",
        "drivers/linux/native/line.c",
        "drivers/linux/native/spawn.c"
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
