#!/bin/sh
# Makes the Debian package or the archive again that has installed Skein on this computer, for others.
# usage: sh -s FOLDER PROGRAM. Prints its path, in FOLDER; nothing if PROGRAM is of no package.
set -eu
folder=$1
program=$2

show() { dpkg-query --show --showformat "\${$1}" skein; }  # a field of the package

case $program in /usr/local/lib/skein/*/bin/skeind)
  release=$(basename "${program%/bin/skeind}")
  package=$folder/skein-$release.tar.gz
  if [ ! -e "$package" ]; then
    mkdir -p "$folder"
    trap 'rm -f "$package.$$"' EXIT
    tar -C /usr/local/lib/skein --exclude="$release/host" -czf "$package.$$" "$release"  # host: links of the installer
    mv "$package.$$" "$package"
  fi
  echo "$package"
  exit
esac

dpkg-query --search "$program" 2>/dev/null | grep -q '^skein: ' || exit 0
package=$folder/skein_$(show Version).deb
if [ ! -e "$package" ]; then
  umask 022
  mkdir -p "$folder"
  root=$(mktemp -d "$folder/package.XXXXXX")
  trap 'rm -rf "$root" "$package.new"' EXIT
  chmod 755 "$root"
  mkdir "$root/DEBIAN"
  for field in Package Version Architecture Maintainer Section Priority Depends Recommends Suggests Description; do
    value=$(show "$field")
    [ -z "$value" ] || printf '%s: %s\n' "$field" "$value"
  done >"$root/DEBIAN/control"
  dpkg-query --control-list skein | grep -v -x -e md5sums -e control | while read -r name; do
    cp -p "$(dpkg-query --control-path skein "$name")" "$root/DEBIAN/$name"
  done
  show Conffiles | awk 'NF { print $1 }' >"$root/DEBIAN/conffiles"  # dpkg keeps no file of them
  dpkg-query --listfiles skein | while read -r path; do
    if [ -L "$path" ] || [ -f "$path" ]; then echo "${path#/}"; fi
  done | tar -C / --create --files-from - | tar -C "$root" --extract
  # The settings of this computer are not those of others.
  [ ! -e "$root/etc/skein/skeind.json" ] || echo '{}' >"$root/etc/skein/skeind.json"
  dpkg-deb --root-owner-group -Zgzip -z1 --build "$root" "$package.new" >/dev/null
  mv "$package.new" "$package"
fi
echo "$package"
