#!/bin/sh
# What provisioning does on a host. It is sent there by SSH, followed by a line that calls one of its functions, and runs
# as root. After a failure, the user sees what fail() wrote, else the last line on stderr.
set -eu
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export PATH LC_ALL=C DEBIAN_FRONTEND=noninteractive
settings=/etc/skein
uploads=/var/cache/skein-machine  # only root can write there
log=/var/log/skeind.log  # without systemd
log_begin="starting skeind"  # a line of it
started=/run/skein-machine.started  # with systemd: when start_daemon last ran, in seconds since 1970

fail() { echo "reason of the failure: $*" >&2; exit 1; }  # ssh_client.cpp looks for these words
fail_to_write() { # $1: path
  fail "cannot write $1; its disk has $(df -h --output=avail "$(dirname "$1")" | tail -n 1 | tr -d ' ') bytes free"
}
has_systemd() { [ -d /run/systemd/system ]; }
has_archive() { [ -e /usr/local/lib/skein/current ]; }
has_package() { [ "$(dpkg-query -W -f '${db:Status-Status}' skein 2>/dev/null)" = installed ]; }
# shellcheck disable=SC1091  # of the host
system_name() { [ ! -r /etc/os-release ] || (. /etc/os-release && echo "${ID:-} ${VERSION_ID:-}"); }

# key=value lines; after "settings:" what skeind.json says so far.
facts() {
  echo "machine=$(uname -m)"
  echo "system=$(system_name)"
  if has_archive; then echo "installed-by=archive"; elif has_package; then echo "installed-by=package"; fi
  echo "name=$(uname -n)"
  echo "version=$(skeind --version 2>/dev/null | sed -n 's/.*version \([^ ,]*\).*/\1/p')"
  [ ! -e /run/programs/skeind ] || echo "shares-programs=yes"
  if docker_runs; then echo "docker=yes"; fi
  echo "settings:"
  cat $settings/skeind.json 2>/dev/null || true
}

docker_runs() {
  for name in /proc/[0-9]*/comm; do
    if [ "$(cat "$name" 2>/dev/null)" = dockerd ]; then return 0; fi
  done
  return 1
}

# An installation whose connection was lost goes on by itself: the next one waits for its end.
begin_installation() {
  exec 9>/run/skein-machine.lock
  flock -w 300 9 || fail "an earlier installation is still under way there"
  mkdir -p $uploads
}

upload() { # $1: name of the file; its content is on standard input
  begin_installation
  cat >"$uploads/$1" || { rm -f "$uploads/$1"; exit 1; }
}

# Runs a command. Its output goes to $uploads/log, and to the user as it comes.
visibly() {
  "$@" >$uploads/log 2>&1 </dev/null 9>&- &
  tail -f -s 0.2 --pid $! $uploads/log >&2
  wait $!
}

is_archive() { [ "$(head -c 2 "$1" | od -An -tx1 | tr -d ' ')" = 1f8b ]; }  # by the first bytes of gzip

# $1: URL of a script, a Debian package or the archive; $2: "again", or nothing. Prints "kept" if it did not run the
# script, because there is a Docker, which might be restarted.
run_installer() {
  begin_installation
  command -v curl >/dev/null || install_packages curl
  curl -fsSL --connect-timeout 20 -o $uploads/installer "$1" 2>$uploads/log ||
    fail "cannot download $1: $(tail -n 1 $uploads/log | sed 's/^curl: ([0-9]*) //')"
  first=$(head -c 7 $uploads/installer | tr -d '\0')
  if [ "$first" = '!<arch>' ] || is_archive $uploads/installer; then
    mv $uploads/installer $uploads/package
    install_package
    return
  fi
  case $first in '<'*) fail "$1 is a web page, not a script" ;; esac
  run_script "$@"
}

run_script() {
  # After an attempt that failed, the Docker there may be its own.
  if [ -z "$2" ] && [ ! -e $uploads/begun ] && command -v dockerd >/dev/null; then
    rm -rf $uploads
    echo kept
    return
  fi
  touch $uploads/begun
  visibly sh $uploads/installer || fail "the script $1 failed with status $?
$(tail -n 5 $uploads/log)"
  rm -rf $uploads
  # One that installs Docker leaves its client, which is useful, and its daemon, whose firewall rules would be in the way.
  if ! command -v skeind >/dev/null && has_systemd; then
    systemctl disable --now docker.service docker.socket >/dev/null 2>&1 || true
  fi
}

install_packages() { # names, or paths of files
  command -v apt-get >/dev/null || fail "there is no apt-get here, so $* cannot be installed; install skein by hand first"
  options="-y -q --allow-downgrades -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold"
  # shellcheck disable=SC2086  # words
  visibly apt-get install $options "$@" || {  # a new host lacks the lists; another installation may have been cut off
    dpkg --configure -a >/dev/null 2>&1 || true
    apt-get update -q -o DPkg::Lock::Timeout=300 >/dev/null 2>&1 || true
    visibly apt-get install $options "$@" ||
      fail "apt-get install $*: $(grep -m 1 -e '^E: ' -e 'No space left' $uploads/log || tail -n 1 $uploads/log)"
  }
}

# The uploaded Debian package or archive. It takes the place of programs that were copied earlier.
install_package() {
  begin_installation
  if is_archive $uploads/package; then
    install_archive
  else
    refuse_beside_archive
    mv $uploads/package $uploads/skein.deb
    install_packages $uploads/skein.deb
    rm -f /usr/local/bin/skein /usr/local/bin/skeind
  fi
  rm -rf $uploads /etc/systemd/system/skeind.service /etc/systemd/system/skeind.socket
}

install_archive() {
  if ! command -v nft >/dev/null && command -v apt-get >/dev/null; then install_packages nftables; fi
  rm -rf $uploads/unpacked
  mkdir $uploads/unpacked
  tar -C $uploads/unpacked --strip-components=1 -xzf $uploads/package 2>$uploads/log ||
    fail "cannot unpack the archive: $(grep -m 1 . $uploads/log)"
  [ -f $uploads/unpacked/install ] || fail "this archive is not Skein's: it has no installer"
  visibly sh $uploads/unpacked/install --no-start || fail "$(tail -n 1 $uploads/log)"
}

refuse_beside_archive() {
  ! has_archive || fail "Skein was installed there from its archive; to change that, type there: skein-uninstall"
}

# The uploaded programs; $1, $2: content of their units; $3: packages that they need.
install_programs() {
  begin_installation
  refuse_beside_archive
  for name in skein skeind; do
    chmod 755 $uploads/$name
    mv $uploads/$name /usr/local/bin/$name
  done
  if ! skeind --version >/dev/null 2>&1 || ! command -v crun conmon nft ip >/dev/null; then
    # shellcheck disable=SC2086  # words
    install_packages $3
  fi
  rm -rf $uploads
  skeind --version >/dev/null || fail "skeind does not run here"
  getent group docker >/dev/null || groupadd --system docker || true
  if has_systemd; then
    put /etc/systemd/system/skeind.service 644 "$1"
    put /etc/systemd/system/skeind.socket 644 "$2"
  fi
}

put() { # $1: path, $2: mode, $3: content
  mkdir -p "$(dirname "$1")"
  (umask 077 && printf %s "$3" >"$1.new") 2>/dev/null || fail_to_write "$1"
  chmod "$2" "$1.new"
  mv "$1.new" "$1"
}

# The host's own name, as docker-machine sets it, so that its prompt and its logs say the same as `docker node ls`.
name_host() { # $1
  if ! grep -qs "[[:space:]]$1\([[:space:]]\|\$\)" /etc/hosts; then
    if grep -qs '^127\.0\.1\.1[[:space:]]' /etc/hosts; then
      sed "s/^127\.0\.1\.1[[:space:]].*/127.0.1.1 $1/" /etc/hosts >/run/hosts.new
      cat /run/hosts.new >/etc/hosts  # in place: it may be mounted
      rm /run/hosts.new
    else
      echo "127.0.1.1 $1" >>/etc/hosts
    fi
  fi
  echo "$1" >/etc/hostname
  hostname "$1"
}

# $1: skeind.json, $2: environment of the daemon; certificates of the authority and the server, and the server's key
configure() {
  put $settings/ca.pem 644 "$3$(cat $settings/guests.pem 2>/dev/null || true)"
  put $settings/server-key.pem 600 "$5"
  put $settings/server.pem 644 "$4"
  put $settings/skeind.json.machine 644 "$1"
  said=$(skeind --validate --config-file $settings/skeind.json.machine 2>&1) || fail "$(echo "$said" | tail -n 1)"
  mv $settings/skeind.json.machine $settings/skeind.json
  put $settings/environment 600 "$2"
  # Who logs in by another name than root uses docker there without sudo.
  [ -z "${SUDO_USER:-}" ] || usermod --append --groups docker "$SUDO_USER"
  if has_systemd; then
    put /etc/systemd/system/skeind.service.d/10-machine.conf 644 "[Service]
EnvironmentFile=-$settings/environment
"
  fi
}

# The daemon also accepts the clients of this authority, which no other machine knows. $1: its certificate
admit_guest() {
  grep -qs "\"$settings/ca.pem\"" $settings/skeind.json ||
    fail "skein machine has not set up its engine; type: skein machine provision"
  for file in guests.pem ca.pem; do
    put $settings/$file 644 "$(cat $settings/$file 2>/dev/null || true)
$1"
  done
  reload_daemon || fail "skeind does not run there"
}

start_daemon() { # $1: name of the machine
  if has_systemd; then
    systemctl daemon-reload
    systemctl enable -q skeind.socket skeind.service || fail "systemd does not start skeind at boot"
    systemctl reset-failed skeind 2>/dev/null || true  # after some failures it would refuse for a while
    date +%s.%6N >$started || fail_to_write $started
    systemctl restart skeind || fail "$(describe_daemon "$1")"
    return
  fi
  stop_daemon
  echo "$log_begin" >>$log || fail_to_write $log
  (
    set -a
    # shellcheck disable=SC1091  # written by configure
    . $settings/environment
    exec setsid skeind
  ) >>$log 2>&1 </dev/null &
  until daemon_log | grep -q 'Daemon has completed initialization'; do
    kill -0 $! 2>/dev/null || fail "$(describe_daemon "$1")"
    sleep 0.1
  done
}

# What the daemon has written since start_daemon. After a failure systemd starts it again every second, so its newest
# run may not have written anything yet.
daemon_log() {
  if has_systemd; then
    journalctl --sync 2>/dev/null || true
    journalctl -q -o cat --since "@$(cat $started 2>/dev/null || echo 0)" _SYSTEMD_UNIT=skeind.service + \
      SYSLOG_IDENTIFIER=skeind
  else
    tac $log | sed "/^$log_begin\$/q" | tac
  fi
}

# Why clients cannot use skeind: what it wrote, who has its port, whether a disk is full. $1: name of the machine
describe_daemon() {
  port=$(sed -n 's/.*"tcp:.*:\([0-9]*\)".*/\1/p' $settings/skeind.json | head -n 1)
  if daemon_runs; then
    echo "skeind is running there, so a firewall may drop packets to port $port/tcp"
    return
  fi
  echo "skeind does not run there"
  daemon_log | grep -v -e "^$log_begin" -e 'Z info ' -e 'Z debug ' -e '"level":"info"' | uniq | tail -n 5
  ss -Hltnp "sport = :$port" 2>/dev/null |
    sed -n "s/.*((\"\([^\"]*\)\",pid=\([0-9]*\).*/port $port is in use by \1 (process \2)/p" | head -n 1
  df --output=avail,target /var/lib/skein /var/log /run 2>/dev/null |
    awk '$1 < 1024 && !seen[$2]++ { print "the disk at " $2 " has only " $1 " KB free" }'
  if has_systemd; then show="${SUDO_USER:+sudo }journalctl -u skeind"; else show="tail $log"; fi
  echo "To see its log, type: skein machine ssh $1 $show"
}

# It uses renewed certificates for new connections, and goes on.
reload_daemon() {
  if has_systemd; then systemctl reload skeind; else kill -HUP "$(cat /run/skein/skeind.pid)"; fi
}

daemon_pid() { # prints it while the daemon runs
  pid=$(cat /run/skein/skeind.pid 2>/dev/null) || return 0
  [ "$(cat "/proc/$pid/comm" 2>/dev/null)" != skeind ] || echo "$pid"
}

daemon_runs() { if has_systemd; then systemctl is-active -q skeind; else [ -n "$(daemon_pid)" ]; fi; }

stop_daemon() {
  pid=$(daemon_pid)
  [ -n "$pid" ] || return 0
  kill "$pid"
  tries=0
  while [ -e "/proc/$pid" ] && [ $tries -lt 300 ]; do
    tries=$((tries + 1))
    sleep 0.1
  done
}
