"""The BPF program that turns TCP keepalive on for all sockets in the calling thread's network namespace.

The kernel locks each socket while the program runs, and no file descriptor of the app is involved. It needs Linux 5.15.
"""

import functools
import socket

from everswarm.connections.bpf import (
    ARG1, ARG2, ARG3, ARG4, ARG5, RESULT, SAVED, STACK, Instructions,
    add, assign, call, copy, load_iterator, load_pointer, return_if_null, return_zero, run_iterator, store_int,
)
from everswarm.connections.kernel_types import find_function_id

BPF_SETSOCKOPT, BPF_SKC_TO_TCP_SOCK = 49, 137
# The offset of the socket in the program's argument, `struct bpf_iter__tcp`.
SK_COMMON = 8
INT_SIZE = 4
OFF, ON = 0, 1

# SAVED = bpf_skc_to_tcp_sock(context->sk_common), which is null for a connection that is only opening or has closed.
FIND_SOCKET = [
    load_pointer(ARG1, ARG1, SK_COMMON),
    *return_if_null(ARG1),
    call(BPF_SKC_TO_TCP_SOCK),
    *return_if_null(RESULT),
    copy(SAVED, RESULT),
]


def set_keepalive(value: int) -> Instructions:
    """bpf_setsockopt(SAVED, SOL_SOCKET, SO_KEEPALIVE, &value, sizeof value)"""
    return [
        store_int(STACK, -INT_SIZE, value),
        copy(ARG1, SAVED),
        assign(ARG2, socket.SOL_SOCKET),
        assign(ARG3, socket.SO_KEEPALIVE),
        copy(ARG4, STACK),
        add(ARG4, -INT_SIZE),
        assign(ARG5, INT_SIZE),
        call(BPF_SETSOCKOPT),
    ]


@functools.cache
def find_tcp_iterator() -> int:
    with open("/sys/kernel/btf/vmlinux", "rb") as file:
        return find_function_id(file.read(), "bpf_iter_tcp")


@functools.cache
def load_program(*values: int) -> int:
    settings = [instruction for value in values for instruction in set_keepalive(value)]
    return load_iterator([*FIND_SOCKET, *settings, *return_zero()], find_tcp_iterator())


def turn_keepalive_on() -> None:
    """Changes nothing for a socket that has keepalive already."""
    run_iterator(load_program(ON))


def restart_keepalive() -> None:
    """Also restarts the running timers, because a timer that began with Linux's two hours ignores a new default."""
    run_iterator(load_program(OFF, ON))
