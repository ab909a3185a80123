#!/usr/bin/env bash
# A real Docker engine in a small Debian guest under qemu's software emulation, to check the image by hand where no engine runs.
#
#   guest.sh build DIR          makes the guest's disk, from the Debian mirror in apt's sources.
#   guest.sh base DIR NODE      makes DIR/base.tar, a stand-in for node:26-slim, with the program NODE and the npm on the PATH.
#   guest.sh image DIR          builds the image on that base with buildah, from the cache that `npm ci` has filled.
#   guest.sh start DIR          boots the guest, waits for its engine, and prints the variables for Docker's clients.
#   guest.sh load DIR           gives the image to the engine, as ottla:latest.
#   guest.sh steps DIR NAME...  runs these steps of .github/workflows/image.yml.
#   guest.sh stop DIR           ends the guest. Every start begins with an empty engine.
#
# Run it as root, with a Node 26 binary as NODE. The step .NET is left out, because it needs a network:
#
#   guest=test/e2e/image/guest.sh dir=/var/tmp/ottla-guest
#   $guest build $dir && $guest base $dir NODE && $guest image $dir && $guest steps $dir Libraries
#   ip netns add guest && ip -n guest link set lo up
#   guest=$guest dir=$dir ip netns exec guest bash
#   eval "$($guest start $dir)" && $guest load $dir
#   $guest steps $dir Tags 'Without variables, and a clean stop' Volumes Java Go Python Node
#   $guest stop $dir; exit
#   ip netns delete guest
#
# The guest's only network is a tap device, so it can pull nothing. Its engine asks for no login, which is why `start` rejects a
# network namespace with other devices than loopback. Published ports are at the guest's address; 9092 is also at localhost.
#
# Needs Debian's packages mmdebstrap, qemu-system-x86, buildah, e2fsprogs, iproute2, nftables and curl, and Docker's client.
set -euo pipefail

readonly GUEST_SUITE=${GUEST_SUITE:-trixie} BASE_SUITE=${BASE_SUITE:-bookworm} MEMORY=${GUEST_MEMORY:-3G}
readonly TAP=tap-guest HOST_ADDRESS=10.99.0.1 GUEST_ADDRESS=10.99.0.2 ENGINE_PORT=2375

fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# bootstrap SUITE DIRECTORY [OPTION...]
bootstrap() {
  local mirror options=()
  # shellcheck disable=SC2016 # apt fills in this field
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  [[ -n $mirror ]] || fail 'apt knows no Debian mirror; run apt-get update'
  mapfile -t options < <(apt-config dump | sed -n 's/^Acquire::Check-.*/--aptopt=&/p')
  rm -rf --one-file-system "$2"
  mmdebstrap --quiet --variant=minbase "${options[@]}" --dpkgopt=force-unsafe-io \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
    --dpkgopt='path-exclude=/usr/share/locale/*' "${@:3}" "$1" "$2" "$mirror"
}

build() {
  local root=$dir/root
  bootstrap "$GUEST_SUITE" "$root" --include=linux-image-cloud-amd64,docker.io,iptables,iproute2,kmod,procps,tini
  # A full init system would only make the emulated boot slower.
  cat >"$root/usr/sbin/guest-init" <<INIT
#!/bin/sh
export PATH=/usr/sbin:/usr/bin
mount -t cgroup2 none /sys/fs/cgroup
mkdir -p /dev/shm && mount -t tmpfs none /dev/shm
modprobe -a virtio_net overlay br_netfilter veth
hostname guest
ip link set lo up
ip address add $GUEST_ADDRESS/24 dev eth0
ip link set eth0 up
# dockerd waits only 15 s for a containerd that it starts itself, which is too short on a busy machine.
containerd --log-level warn &
until [ -S /run/containerd/containerd.sock ]; do sleep 1; done
exec tini -- dockerd --containerd /run/containerd/containerd.sock --host tcp://$GUEST_ADDRESS:$ENGINE_PORT --tls=false
INIT
  chmod +x "$root/usr/sbin/guest-init"
  echo '127.0.0.1 localhost guest' >"$root/etc/hosts"
  : >"$root/etc/resolv.conf"
  cp "$root"/boot/vmlinuz-* "$dir/kernel"
  cp "$root"/boot/initrd.img-* "$dir/initrd"
  rm -f "$dir/disk"
  mke2fs -q -t ext4 -d "$root" "$dir/disk" 12G
  rm -rf --one-file-system "$root"
}

base() {
  local root=$dir/base node=${1:?name the program of Node} name
  bootstrap "$BASE_SUITE" "$root"
  install "$node" "$root/usr/local/bin/node"
  mkdir -p "$root/usr/local/lib/node_modules"
  cp -R "$(dirname "$(realpath "$(command -v npm)")")/.." "$root/usr/local/lib/node_modules/npm"
  for name in npm npx; do ln -s "../lib/node_modules/npm/bin/$name-cli.js" "$root/usr/local/bin/$name"; done
  chroot "$root" useradd --uid 1000 --user-group --create-home --shell /bin/bash node
  tar -C "$root" -cf "$dir/base.tar" .
  rm -rf --one-file-system "$root"
}

image() {
  local work=$dir/buildah container
  # buildah's mounts and connections stay in namespaces that end with it.
  local buildah=(unshare --mount --net buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs)
  rm -rf --one-file-system "$work" "$dir/image.tar"
  mkdir -p "$work/home/.npm/_cacache"
  printf 'offline=true\nupdate-notifier=false\n' >"$work/home/.npmrc"
  container=$("${buildah[@]}" from scratch)
  tar -xf "$dir/base.tar" -C "$("${buildah[@]}" mount "$container")"
  "${buildah[@]}" config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
  "${buildah[@]}" commit --quiet --rm "$container" base
  "${buildah[@]}" build --isolation chroot --pull-never --build-arg BASE=localhost/base --volume "$work/home:/root" \
    --volume "$(npm config get cache)/_cacache:/root/.npm/_cacache" -f "$clone/image/Containerfile" -t ottla "$clone"
  "${buildah[@]}" push --quiet ottla "docker-archive:$dir/image.tar:ottla:latest"
  rm -rf --one-file-system "$work"
}

start() {
  local others end=$((SECONDS + 600))
  others=$(ip -brief link | awk -v tap="$TAP" '$1 != "lo" && $1 != tap && $2 != "DOWN" { print $1 }')
  [[ -z $others ]] || fail "run this in a network namespace with only loopback; this one has ${others//$'\n'/, }"
  if ! ip link show "$TAP" &>/dev/null; then
    ip tuntap add "$TAP" mode tap
    ip address add "$HOST_ADDRESS/24" dev "$TAP"
    ip link set "$TAP" up
    # A broker without variables advertises localhost:9092.
    echo 1 >"/proc/sys/net/ipv4/conf/$TAP/route_localnet"
    nft "add table ip guest
      add chain ip guest ports { type nat hook output priority -100; }
      add chain ip guest source { type nat hook postrouting priority 100; }
      add rule ip guest ports ip daddr 127.0.0.1 tcp dport 9092 dnat to $GUEST_ADDRESS
      add rule ip guest source oifname $TAP ip saddr 127.0.0.1 masquerade"
  fi
  qemu-system-x86_64 -accel tcg,tb-size=1024 -cpu Westmere -smp 1 -m "$MEMORY" -nodefaults -display none -no-reboot \
    -kernel "$dir/kernel" -initrd "$dir/initrd" \
    -append 'root=/dev/vda rw init=/usr/sbin/guest-init console=ttyS0 quiet panic=-1 net.ifnames=0 mitigations=off apparmor=0' \
    -drive "file=$dir/disk,format=raw,if=virtio,snapshot=on" -device virtio-rng-pci \
    -netdev "tap,id=net,ifname=$TAP,script=no,downscript=no" -device virtio-net-pci,netdev=net,romfile= \
    -serial "file:$dir/console.log" -pidfile "$dir/pid" -daemonize >&2
  until curl --silent --fail --noproxy '*' --max-time 5 "http://$GUEST_ADDRESS:$ENGINE_PORT/_ping" >/dev/null; do
    [[ -f $dir/pid ]] || fail "the guest has ended; see $dir/console.log"
    ((SECONDS < end)) || fail "the engine does not answer, and the guest still runs; see $dir/console.log"
    sleep 2
  done
  echo "export DOCKER_HOST=tcp://$GUEST_ADDRESS:$ENGINE_PORT TESTCONTAINERS_RYUK_DISABLED=true"
}

load() {
  docker --host "tcp://$GUEST_ADDRESS:$ENGINE_PORT" load --input "$dir/image.tar"
}

steps() {
  cd "$clone"
  node scripts/run-ts.mjs test/e2e/image/workflow-steps.ts "$dir/steps" "$@"
}

stop() {
  local pid
  [[ -f $dir/pid ]] || fail 'the guest does not run'
  pid=$(<"$dir/pid")
  grep -qaF "$dir/disk" "/proc/$pid/cmdline" || fail "the process $pid is not the guest"
  kill "$pid"
  while [[ -f $dir/pid ]]; do sleep 0.2; done
  ip link delete "$TAP"
  nft delete table ip guest
}

[[ $# -ge 2 && $1 =~ ^(build|base|image|start|load|steps|stop)$ ]] || fail 'give a verb and a directory; see the top of this file'
mkdir -p "$2"
dir=$(realpath "$2")
clone=$(realpath "$(dirname "$0")/../../..")
"$1" "${@:3}"
