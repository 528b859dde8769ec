"""Carries packets between the interfaces `wire` of two network namespaces.

usage: wire.py PID PID

Each line on stdin is a delay for each direction in milliseconds, or `cut`. Each is answered by an
empty line, and so is the start. It does netem's job, which many kernels lack.
"""
import collections
import ctypes
import fcntl
import os
import select
import struct
import sys
import time

CLONE_NEWNET = 0x40000000
TUNSETIFF = 0x400454CA
IFF_TUN, IFF_NO_PI = 0x0001, 0x1000


def interface_in(pid):
    with open(f"/proc/{pid}/ns/net") as namespace:
        if ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            sys.exit(f"can't enter the network namespace of process {pid}")
    end = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(end, TUNSETIFF, struct.pack("16sH22x", b"wire", IFF_TUN | IFF_NO_PI))
    return end


left, right = map(interface_in, sys.argv[1:])
other = {left: right, right: left}
under_way = collections.deque()
delay = 0
print(flush=True)
while True:
    wait = max(0, under_way[0][0] - time.monotonic()) if under_way else None
    for end in select.select([left, right, sys.stdin], [], [], wait)[0]:
        if end is sys.stdin:
            line = sys.stdin.readline().strip() or sys.exit()
            delay = None if line == "cut" else int(line) / 1000
            if delay is None:
                under_way.clear()
            print(flush=True)
            continue
        packet = os.read(end, 65536)
        if delay is not None:
            under_way.append((time.monotonic() + delay, other[end], packet))
    while under_way and under_way[0][0] <= time.monotonic():
        _, end, packet = under_way.popleft()
        try:
            os.write(end, packet)
        except OSError:
            pass  # The interface is not up yet.
