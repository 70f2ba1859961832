# A package cannot depend on the kernel that is running.
kernel=$(uname -r)
if [ "$({ echo '#MINIMUM_KERNEL#'; echo "$kernel"; } | sort -V | head -n 1)" != '#MINIMUM_KERNEL#' ]; then
  echo "baton: This host runs Linux $kernel, but baton needs Linux #MINIMUM_KERNEL# or later. Boot a newer kernel, and install baton again." >&2
  exit 1
fi
