#!/bin/sh
# A host of the driver `local`: processes with a file system, a network, process ids and cgroups of their own.
# usage: local_host.sh VERB, as a file in the machine's folder, with these variables:
#   NAME      host name
#   ADDRESS   IPv4 address; the bridge has the first one of its /24
#   PROGRAMS  folder of skein and skeind; empty: those of this computer's packages
# verbs: reserve (prints a free address, which is then the host's), start, stop, kill, remove, state
#
# The host sees the programs and settings of this computer through overlays: what it changes stays in the folder `disk`.
# Its first process is this script. When that ends, the kernel ends all others at once.
set -eu
cd "$(dirname "$0")"
self=./$(basename "$0")

bridge=skein-machines
reserved=/run/skein-machines  # a file for each address, with the folder of the machine that has it
shared="usr etc opt var/lib/dpkg"  # with this computer; all else is the host's own

say() { echo "$*" >&2; }

# ---- the network, seen from this computer ----

first_of() { echo "${ADDRESS%.*}.1"; }
port_of() {
  # shellcheck disable=SC2046,SC2183  # four words
  printf 'skm-%02x%02x%02x%02x\n' $(echo "$ADDRESS" | tr . ' ')
}
is_link() { ip link show dev "$1" >/dev/null 2>&1; }
lock_network() { mkdir -p $reserved; exec 9>$reserved/lock; flock 9; }
unlock_network() { exec 9>&-; }

# Networks that are nobody's (RFC 5737): that of the other local machines, else the first that this computer does not use.
choose_lan() {
  others=$(ip -4 route show table all | grep -v " dev $bridge " || true)
  for lan in $(ip -4 -o addr show dev $bridge 2>/dev/null | sed -n 's/.* inet \([0-9.]*\)\.1\/24 .*/\1/p') \
    $(find $reserved -name '*.*.*.*' -printf '%f\n' | sed 's/\.[0-9]*$//' | sort -u) 192.0.2 198.51.100 203.0.113; do
    case $others in *"$lan."*) ;; *) return ;; esac
  done
  say "192.0.2.0/24, 198.51.100.0/24 and 203.0.113.0/24 are in use, so there is no network for local machines"
  exit 1
}

# Whether nobody has $1, or a machine whose folder is gone, and which runs no more.
is_free() {
  if [ -e "$reserved/$1" ] && [ -d "$(cat "$reserved/$1")" ]; then return 1; fi
  if grep -qsF "\"$1\"" ../*/config.json; then return 1; fi  # a stopped machine of a store that was moved
  for group in $(ADDRESS=$1 groups); do [ ! -d "$group" ] || return 1; done
}

reserve() {
  lock_network
  choose_lan
  number=2
  while [ $number -lt 255 ]; do
    if is_free "$lan.$number"; then
      pwd >"$reserved/$lan.$number"
      echo "$lan.$number"
      return
    fi
    number=$((number + 1))
  done
  say "all 253 addresses of $lan.0/24 are taken; remove a local machine first"
  exit 1
}

# After this computer was started again, the address may have become another machine's.
take_address() {
  lock_network
  holder=$(cat "$reserved/$ADDRESS" 2>/dev/null || pwd)
  if [ "$holder" != "$(pwd)" ] && [ -d "$holder" ]; then
    say "its address $ADDRESS has become that of $holder; remove one of them"
    exit 1
  fi
  pwd >"$reserved/$ADDRESS"
  unlock_network
}

make_bridge() {
  # Without an address of its own it takes the lowest of its ports, and each change cuts off the machines that run.
  is_link $bridge || ip link add name $bridge address 02:53:4b:00:00:01 type bridge
  ip -4 -o addr show dev $bridge | grep -qF " $(first_of)/24 " || ip addr add "$(first_of)/24" dev $bridge
  ip link set $bridge up
  # The way out, for images that are pulled.
  echo 1 >/proc/sys/net/ipv4/ip_forward
  lan=${ADDRESS%.*}.0/24
  nft "add table ip $bridge; add chain ip $bridge leaving { type nat hook postrouting priority srcnat; }
       flush chain ip $bridge leaving; add rule ip $bridge leaving ip saddr $lan ip daddr != $lan masquerade"
}

connect() { # $1: the host's first process
  lock_network
  make_bridge
  port=$(port_of)
  # Neighbours remember the MAC address of an IP address for up to a minute, so it must not change.
  mac=$(echo "$ADDRESS" | awk -F. '{ printf "02:53:%02x:%02x:%02x:%02x", $1, $2, $3, $4 }')
  ip link add "$port" type veth peer name eth0 address "$mac" netns "$1"
  ip link set "$port" master $bridge up
  unlock_network
}

# The port goes with the host's network, the bridge with its last port.
disconnect() {
  lock_network
  ip link del "$(port_of)" 2>/dev/null || true
  if is_link $bridge && [ -z "$(ip link show master $bridge)" ]; then
    ip link del $bridge
    nft delete table ip $bridge
  fi
  unlock_network
}

# ---- cgroups: one in each hierarchy ----

groups() {
  while read -r _ point type _; do
    case $type in cgroup | cgroup2) echo "$point/$(port_of)" ;; esac
  done </proc/mounts
}

make_groups() {
  for group in $(groups); do
    mkdir -p "$group"
    for name in cpuset.cpus cpuset.mems; do  # of version 1: empty groups take no processes
      if [ -e "$group/$name" ] && [ ! -e "$group/cgroup.controllers" ]; then cat "$group/../$name" >"$group/$name"; fi
    done
  done
}

remove_groups() {
  tries=0
  for group in $(groups); do
    while [ -d "$group" ] && [ $tries -lt 100 ]; do
      find "$group" -depth -type d -exec rmdir {} + 2>/dev/null && break
      tries=$((tries + 1))  # its last process is not quite gone
      sleep 0.05
    done
  done
}

# ---- life ----

first_process() { # prints its id while it lives
  read -r pid began 2>/dev/null <process || return 0
  stat=$(cat "/proc/$pid/stat" 2>/dev/null) || return 0
  # shellcheck disable=SC2086  # its fields
  set -- $stat
  [ "${22}" != "$began" ] || [ "$3" = Z ] || echo "$pid"
}

is_running() { [ -n "$(first_process)" ] && [ -s ready ]; }

wait_for_end() { # $1: a process; $2: tenths of a second
  tries=0
  while [ -n "$(first_process)" ] && [ $tries -lt "$2" ]; do
    tries=$((tries + 1))
    sleep 0.1
  done
}

start() {
  trap '' INT  # an interrupted start would leave the host running without a network
  if is_running; then return 0; fi
  [ -z "$(first_process)" ] || kill_host  # an earlier start was killed
  rm -f process ready
  take_address
  make_groups
  # shellcheck disable=SC2153  # NAME is set by the caller
  env -i PATH="$PATH" NAME="$NAME" ADDRESS="$ADDRESS" PROGRAMS="$PROGRAMS" \
    setsid sh "$self" boot >console 2>&1 </dev/null &
  outside=$!
  tries=0
  until [ -s process ]; do await_host; done
  for group in $(groups); do  # version 2 wants no process beside groups with limits
    [ ! -s "$group/cgroup.controllers" ] || { mkdir -p "$group/init"; echo $outside >"$group/init/cgroup.procs"; }
  done
  read -r pid _ <process
  connect "$pid"
  until [ -s ready ]; do await_host; done
}

await_host() {
  tries=$((tries + 1))
  if [ $tries -lt 600 ] && [ -e "/proc/$outside" ]; then
    sleep 0.05
    return
  fi
  say "the host did not start: $(tail -n 1 console)"
  kill_host
  exit 1
}

boot() {
  for group in $(groups); do echo $$ >"$group/cgroup.procs"; done
  exec unshare --mount --pid --net --uts --ipc --cgroup --fork --kill-child=SIGKILL sh "$self" inside
}

stop_host() {
  pid=$(first_process)
  [ -z "$pid" ] || kill -TERM "$pid"
  wait_for_end "$pid" 150
  kill_host
}

kill_host() {
  pid=$(first_process)
  [ -z "$pid" ] || kill -KILL "$pid"
  wait_for_end "$pid" 100
  rm -f process ready
  remove_groups
  disconnect
}

remove() {
  kill_host
  rm -rf disk
  rm -f "$reserved/$ADDRESS"
}

# ---- inside the host, as its first process ----

# Its root folder; what is shared is mounted over it.
make_root() {
  mkdir -p disk/root disk/over
  for name in bin sbin lib lib32 lib64 libx32; do
    if [ -L /$name ]; then cp -a /$name disk/root/ 2>/dev/null || true; elif [ -d /$name ]; then shared="$shared $name"; fi
  done
  for name in $shared boot dev etc home media mnt proc root run srv sys tmp var/cache/apt/archives/partial \
    var/lib/apt/lists/partial var/log var/tmp; do
    mkdir -p "disk/root/$name"
  done
  chmod 1777 disk/root/tmp disk/root/var/tmp
  mkdir -p disk/root/root/.ssh
  cat id_rsa.pub >disk/root/root/.ssh/authorized_keys
  chmod 700 disk/root/root disk/root/root/.ssh
  [ -L disk/root/var/run ] || ln -s /run disk/root/var/run
  mount --bind disk/root disk/root
}

mount_shared() {
  for name in $shared; do
    [ -d "/$name" ] || continue
    upper=disk/over/$(echo "$name" | tr / -)
    mkdir -p "$upper" "$upper.work"
    mount -t overlay overlay -o "lowerdir=/$name,upperdir=$upper,workdir=$upper.work" "disk/root/$name" || {
      echo "cannot mount /$name for it: the machine's folder must be on a file system like ext4 or xfs"
      exit 1
    }
  done
}

mount_system() {
  root=disk/root
  mount -t proc proc $root/proc
  mount -t sysfs sysfs $root/sys
  mount -t tmpfs -o mode=755 tmpfs $root/run
  mount -t tmpfs tmpfs $root/tmp
  mount -t tmpfs -o mode=755 tmpfs $root/dev
  mkdir $root/dev/net
  for name in null zero full random urandom tty fuse kmsg net/tun; do
    [ -e /dev/$name ] || continue
    touch $root/dev/$name
    mount --bind /dev/$name $root/dev/$name
  done
  ln -s /proc/self/fd $root/dev/fd
  for name in stdin:0 stdout:1 stderr:2; do ln -s "fd/${name#*:}" "$root/dev/${name%:*}"; done
  mkdir $root/dev/pts $root/dev/shm $root/run/programs
  mount -t devpts -o newinstance,ptmxmode=0666,gid=5 devpts $root/dev/pts
  ln -s pts/ptmx $root/dev/ptmx
  mount -t tmpfs tmpfs $root/dev/shm
  [ -z "$PROGRAMS" ] || mount -o ro,bind "$PROGRAMS" $root/run/programs
}

mount_groups() {
  cat /proc/mounts >disk/root/run/mounts  # it grows meanwhile
  while read -r _ point type options _; do
    case $type in
      tmpfs) [ "$point" != /sys/fs/cgroup ] || mount -t tmpfs -o mode=755 tmpfs "disk/root$point" ;;
      cgroup2) mkdir -p "disk/root$point"; mount -t cgroup2 cgroup2 "disk/root$point"; leave_top "disk/root$point" ;;
      cgroup)
        mkdir -p "disk/root$point"
        which=$(echo "$options" | tr , '\n' | grep -v -e ^rw -e ^ro -e time -e ^no | paste -sd,)
        mount -t cgroup -o "$which" cgroup "disk/root$point" ;;
    esac
  done <disk/root/run/mounts
}

# Where groups below the top get limits, the top may hold no process.
leave_top() {
  [ -s "$1/cgroup.controllers" ] || return 0
  mkdir -p "$1/init"
  echo 0 >"$1/init/cgroup.procs"
}

enter_root() {
  resolver=/run/systemd/resolve/resolv.conf  # behind the one that listens on this computer's loopback alone
  [ -e $resolver ] || resolver=/etc/resolv.conf
  cat $resolver >disk/root/run/resolv.conf 2>/dev/null || true
  cd disk/root
  mkdir -p .old
  pivot_root . .old
  umount -l /.old
  rmdir /.old
}

# At its first start; the settings of this computer that must not be the host's.
settle() {
  [ ! -e /etc/skein/machine ] || return 0
  rm -rf /etc/skein /etc/resolv.conf /etc/hostname
  echo "$NAME" >/etc/hostname
  printf '127.0.0.1 localhost\n::1 localhost\n127.0.1.1 %s\n' "$NAME" >/etc/hosts
  ln -s /run/resolv.conf /etc/resolv.conf
  sed -i 's/^root:[^:]*:/root:*:/' /etc/shadow  # sshd lets nobody into a locked account
  ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/machine_host_key
  if [ -n "$PROGRAMS" ]; then
    mkdir -p /usr/local/bin
    for name in skein skeind; do ln -sf /run/programs/$name /usr/local/bin/$name; done
  fi
  mkdir /etc/skein
  touch /etc/skein/machine
}

serve_ssh() {
  mkdir -p /run/sshd
  cat >/run/sshd_config <<END
HostKey /etc/ssh/machine_host_key
PermitRootLogin prohibit-password
PasswordAuthentication no
KbdInteractiveAuthentication no
UsePAM no
UseDNS no
PidFile /run/sshd.pid
Subsystem sftp internal-sftp
SetEnv PATH=$PATH
END
  /usr/sbin/sshd -f /run/sshd_config
}

serve_containers() {
  [ -e /etc/skein/skeind.json ] || return 0
  echo "starting skeind" >>/var/log/skeind.log  # host_setup.sh looks for it
  (
    set -a
    # shellcheck disable=SC1091  # written by provisioning
    [ ! -e /etc/skein/environment ] || . /etc/skein/environment
    exec setsid skeind
  ) >>/var/log/skeind.log 2>&1 </dev/null &
}

power_off() {
  kill -TERM -1
  tries=0
  while set -- /proc/[0-9]* && [ $# -gt 1 ] && [ $tries -lt 100 ]; do  # one is this shell
    tries=$((tries + 1))
    sleep 0.1
  done
  exit 0
}

inside() {
  read -r stat </proc/self/stat  # of the /proc outside, so this is the id that others know
  # shellcheck disable=SC2086  # its fields
  set -- $stat
  echo "$1 ${22}" >process.new
  mv process.new process
  exec 3>ready
  mount --make-rprivate /
  make_root
  mount_shared
  mount_system
  mount_groups
  enter_root
  export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
  hostname "$NAME"
  ip link set lo up
  settle
  until [ -e /sys/class/net/eth0 ]; do sleep 0.02; done
  ip addr add "$ADDRESS/24" dev eth0
  ip link set eth0 up
  ip route add default via "$(first_of)"
  serve_ssh
  serve_containers
  trap power_off TERM
  echo ready >&3
  exec 3>&-
  while :; do
    sleep 3600 &
    wait $! || true
  done
}

verb=$1
case $verb in
  reserve | start | remove | boot | inside) $verb ;;
  stop) stop_host ;;
  kill) kill_host ;;
  state) ! is_running || echo running ;;
esac
