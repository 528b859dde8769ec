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
IFF_TUN = 0x0001
IFF_NO_PI = 0x1000
# The layout of `struct ifreq`: the interface's name, its flags, and padding.
IFREQ_FORMAT = "16sH22x"
MAX_PACKET_BYTES = 65536


def open_interface_in(pid):
    """Creates the TUN interface in a process's network namespace. Returns its file descriptor."""
    with open(f"/proc/{pid}/ns/net") as namespace:
        if ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            sys.exit(f"can't enter the network namespace of process {pid}")
    end = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(end, TUNSETIFF, struct.pack(IFREQ_FORMAT, b"wire", IFF_TUN | IFF_NO_PI))
    return end


def read_delay_seconds():
    """Reads one command from stdin. Returns None for a cut, and exits at the end of the input."""
    line = sys.stdin.readline().strip()
    if not line:
        sys.exit()
    return None if line == "cut" else int(line) / 1000


def acknowledge():
    print(flush=True)


def carry_packets(left, right):
    opposite = {left: right, right: left}
    in_flight = collections.deque()
    delay_seconds = 0
    while True:
        timeout = None
        if in_flight:
            next_due_time, _, _ = in_flight[0]
            timeout = max(0, next_due_time - time.monotonic())
        readable, _, _ = select.select([left, right, sys.stdin], [], [], timeout)

        for source in readable:
            if source is sys.stdin:
                delay_seconds = read_delay_seconds()
                if delay_seconds is None:
                    in_flight.clear()
                acknowledge()
                continue
            packet = os.read(source, MAX_PACKET_BYTES)
            if delay_seconds is not None:
                due_time = time.monotonic() + delay_seconds
                in_flight.append((due_time, opposite[source], packet))

        while in_flight:
            due_time, destination, packet = in_flight[0]
            if due_time > time.monotonic():
                break
            in_flight.popleft()
            try:
                os.write(destination, packet)
            except OSError:
                pass  # The interface is not up yet.


left_end, right_end = map(open_interface_in, sys.argv[1:])
acknowledge()
carry_packets(left_end, right_end)
