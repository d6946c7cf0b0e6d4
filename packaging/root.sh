# shellcheck shell=bash
# root.sh: another Debian below build/, in which a command works on this tree. To be sourced by bash, in the tree's folder.

make_root() { # folder, release, [options of mmdebstrap...]: made once; why it cannot be is in FOLDER.log
    local root=$1
    [ ! -e "$root/usr/bin/env" ] || return 0
    rm -rf "$root.new"
    mkdir -p "${root%/*}"
    mmdebstrap --mode=root --format=directory --variant=apt --dpkgopt=force-unsafe-io --dpkgopt='path-exclude=/usr/share/doc/*' \
        --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/man/*' \
        "${@:3}" "$2" "$root.new" >"$root.log" 2>&1 || { rm -rf "$root.new"; return 1; }
    mkdir "$root.new/usr/src/pgmesh"
    mv "$root.new" "$root"
}
why_no_root() { # folder
    grep -m 1 '^E:' "$1.log" || tail -n 1 "$1.log"
}

# Runs a command there, with the kernel, the processes and the cgroups of this machine: in_root FOLDER [NAME=VALUE...] COMMAND...
# A compiler that packaging/gcc.sh has put into FOLDER/opt/gcc-16 takes precedence.
# The root is mounted onto itself, for `ip netns` changes how the mount point / shares its mounts.
in_root() {
    # shellcheck disable=SC2016
    unshare --mount --propagation private sh -ec '
        root=$1 tree=$2
        shift 2
        mount --bind "$root" "$root"
        for folder in proc sys dev; do mount --rbind "/$folder" "$root/$folder"; done
        mount -t tmpfs tmpfs "$root/run"
        mount --bind "$tree" "$root/usr/src/pgmesh"
        cp /etc/resolv.conf "$root/etc/resolv.conf" 2>/dev/null || :
        [ -s "$root/etc/hosts" ] || echo 127.0.0.1 localhost >"$root/etc/hosts"
        exec chroot "$root" env -i -C /usr/src/pgmesh PATH=/opt/gcc-16/bin:/usr/sbin:/usr/bin:/sbin:/bin \
            HOME=/root TERM=dumb LC_ALL=C.UTF-8 CI="${CI:-}" http_proxy="${http_proxy:-}" https_proxy="${https_proxy:-}" "$@"' sh "$1" "$PWD" "${@:2}"
}
