# Install this file as /etc/drbd.d/data.res on both nodes. The host names must also be baton's node names.
resource data {
  meta-disk internal;
  net {
    # A write completes only after both nodes have stored it.
    protocol C;
  }
  disk {
    # A primary that loses its peer suspends all writes until the fence-peer handler has succeeded.
    fencing resource-and-stonith;
  }
  handlers {
    fence-peer "/usr/local/sbin/baton-drbd fence-peer $DRBD_RESOURCE";
  }
  startup {
    # By default, drbd.service waits forever for the peer at boot.
    wfc-timeout 30;
    degr-wfc-timeout 30;
    outdated-wfc-timeout 30;
  }
  on alpha {
    device /dev/drbd0;
    disk /dev/sdb;
    address 10.78.0.1:7789;
  }
  on beta {
    device /dev/drbd0;
    disk /dev/sdb;
    address 10.78.0.2:7789;
  }
}
