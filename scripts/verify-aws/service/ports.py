"""Prints which ports of the overlay network are open. All machines run this at the same time.

The arguments are the seconds to listen, and the addresses of the other machines.
"""

import contextlib
import select
import socket
import sys
import time

GOSSIP_PORT = 7946
VXLAN_PORT = 4789
# The kernel silently drops this, because it is no valid VXLAN header.
MARKER = bytes(8)


def exchange_udp(peers: list[str], seconds: float) -> set[str]:
    """Sends only to the VXLAN port: Docker gossips by itself, and would log a foreign packet as an error."""
    arrived: set[str] = set()
    # A raw socket sees the packets that all firewalls have let in, although Docker has the ports.
    listener = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP)
    sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    send_at = time.monotonic()
    end = send_at + seconds
    while time.monotonic() < end:
        if time.monotonic() >= send_at:
            send_at += 0.5
            for peer in peers:
                with contextlib.suppress(OSError):
                    sender.sendto(MARKER, (peer, VXLAN_PORT))
        if not select.select([listener], [], [], 0.1)[0]:
            continue
        packet, (source, _) = listener.recvfrom(128)
        header_size = (packet[0] & 15) * 4
        datagram = packet[header_size:]
        port = int.from_bytes(datagram[2:4], "big")
        if port in (GOSSIP_PORT, VXLAN_PORT):
            arrived.add(f"UDP {port} from {source}")
    return arrived


def main() -> None:
    seconds, *peers = sys.argv[1:]
    lines = [str(time.time()), *exchange_udp(peers, float(seconds))]
    for peer in peers:
        with contextlib.suppress(OSError), socket.create_connection((peer, GOSSIP_PORT), timeout=2):
            lines.append(f"TCP {GOSSIP_PORT} to {peer}")
    sys.stdout.write("\n".join(lines))


main()
