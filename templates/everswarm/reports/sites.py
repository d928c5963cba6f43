"""Requests the services' hosts as a visitor does. It connects only to the Swarm's own machines.

Why: docs/decisions/0052-a-manager-visits-the-sites.md
"""

import http.client
import re
import socket
import ssl
import threading
import time
from typing import NamedTuple
from urllib.parse import urljoin

from everswarm.engine import seconds_until
from everswarm.reports.certificate import covers, validity_of
from everswarm.swarm import ADDRESS, PRIVATE_ADDRESS, Json, labels_of

HTTPS = 443
CONNECT_SECONDS = 1
# As long as the load balancer waits for a health check.
ANSWER_SECONDS = 4
MOST_VISITS = 100
HOST = re.compile(r"(\*\.)?[a-z0-9][a-z0-9.-]{0,126}")
PATH = re.compile(r"/[!-~]{0,1023}")


class Destination(NamedTuple):
    """Where a visit connects. The first of the IP addresses that accepts the connection gets the request."""
    addresses: list[str]
    port: int
    speaks_tls: bool
    # The visit takes the place of the load balancer, which accepts any certificate and adds its own headers.
    is_forwarded: bool


def find_proxy(open_ports: list[int], services: list[Json]) -> tuple[int, list[str]]:
    """Returns the first of these ports that services publish, and the ids of those services."""
    def publishes(service: Json, port: int) -> bool:
        ports = (service.get("Endpoint") or {}).get("Ports") or []
        return any(one.get("Protocol") == "tcp" and one.get("PublishedPort") == port for one in ports)

    for port in open_ports:
        ids = [service["ID"] for service in services if publishes(service, port)]
        if ids:
            return port, ids
    return open_ports[0], []


def address_of(node: Json) -> str:
    """The status of a manager can have 0.0.0.0."""
    return str((node.get("ManagerStatus") or node["Status"])["Addr"]).partition(":")[0]


def is_own_address(address: str) -> bool:
    try:
        with socket.socket() as stream:
            stream.bind((address, 0))
    except OSError:
        return False
    return True


def own_first(nodes: list[Json]) -> list[str]:
    """The manager's own IP address comes first, so that a manager with a new AMI tests its own machine."""
    return sorted(set(map(address_of, nodes)), key=lambda address: (not is_own_address(address), address))


def visits_for(service: Json, scheme: str) -> list[Json]:
    """One for each host, still without an answer. A health path outside of its own path would reach another service."""
    labels = labels_of(service)
    own = labels.get("everswarm.path", "").strip().rstrip("/") or "/"
    health = labels.get("everswarm.health", "").strip() or "/"
    is_own = health.partition("?")[0] == own or health.startswith(own.rstrip("/") + "/")
    if not PATH.fullmatch(own) or not PATH.fullmatch(health):
        return []
    names = labels.get(PRIVATE_ADDRESS, labels.get(ADDRESS, ""))
    hosts = dict.fromkeys(name.strip().lower() for name in names.split(","))
    return [
        {"url": f"{scheme}://{host}{own}", "host": host, "path": health if is_own else own, "answer": "unknown"}
        for host in hosts if HOST.fullmatch(host)
    ]


def connect(addresses: list[str], port: int) -> socket.socket:
    """Raises ConnectionRefusedError only if all machines refuse."""
    doubt = None
    for address in addresses:
        try:
            return socket.create_connection((address, port), CONNECT_SECONDS)
        except ConnectionRefusedError:
            continue
        except OSError as error:
            doubt = error
    raise doubt or ConnectionRefusedError()


def request_page(stream: socket.socket, host: str, visit: Json, to: Destination) -> None:
    scheme, path = visit["url"].partition(":")[0], visit["path"]
    head = [f"GET {path} HTTP/1.1", f"Host: {host}", "User-Agent: everswarm", "Accept: */*", "Connection: close"]
    if to.is_forwarded:
        port, client = HTTPS if scheme == "https" else 80, stream.getsockname()[0]
        head += [f"X-Forwarded-Proto: {scheme}", f"X-Forwarded-Port: {port}", f"X-Forwarded-For: {client}"]
    began = time.monotonic()
    stream.sendall("\r\n".join([*head, "", ""]).encode())
    with http.client.HTTPResponse(stream) as answer:
        answer.begin()
        visit["firstAnswerMs"] = round((time.monotonic() - began) * 1000)
        page, location = f"{scheme}://{host}{path}", answer.getheader("Location")
        # After a redirect that sets a cookie, the next answer may differ.
        is_plain_redirect = 300 <= answer.status < 400 and answer.getheader("Set-Cookie") is None
        if is_plain_redirect and location and urljoin(page, location) == page:
            visit["isLoop"] = True
        visit["answer"] = answer.status


def ask_securely(stream: socket.socket, host: str, visit: Json, to: Destination) -> None:
    # It sends no secret. The authority may be a private one, or that of Cloudflare's proxy.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    try:
        secure = context.wrap_socket(stream, server_hostname=host)
    except ssl.SSLEOFError as error:
        raise ConnectionResetError() from error
    except ssl.SSLError:
        # Without a certificate, Caddy ends the handshake. Traefik shows one for another name.
        visit["answer"] = "unknown" if to.is_forwarded else "uncertified"
        return
    with secure:
        if to.is_forwarded:
            request_page(secure, host, visit, to)
            return
        certificate = secure.getpeercert(binary_form=True) or b""
        if not covers(certificate, host):
            visit["answer"] = "uncertified"
            return
        start, end = validity_of(certificate)
        visit["certificate"] = {"startsAt": start * 1000, "endsAt": end * 1000}
        if end < time.time():
            visit["answer"] = "expired"
        else:
            request_page(secure, host, visit, to)


def ask(visit: Json, to: Destination) -> None:
    """Writes the answer into the visit."""
    host = visit["host"].replace("*", "any")
    try:
        stream = connect(to.addresses, to.port)
    except OSError as error:
        # A security group may admit only the visitors.
        visit["answer"] = "refused" if isinstance(error, ConnectionRefusedError) else "unknown"
        return
    try:
        stream.settimeout(ANSWER_SECONDS)
        if to.speaks_tls:
            ask_securely(stream, host, visit, to)
        else:
            request_page(stream, host, visit, to)
    except socket.timeout:
        visit["answer"] = "silent"
    except (ConnectionError, http.client.HTTPException):
        visit["answer"] = "refused"
    except (OSError, IndexError, ValueError):
        # For example, the proxy demands a client's certificate.
        visit["answer"] = "unknown"
    finally:
        stream.close()


def visit_sites(ports: list[int], services: list[Json], places: dict[str, list[Json]], deadline: float) -> Json:
    """Returns the visits by the id of their service. What has not ended at the deadline stays unknown.

    `places` has the nodes on which each service runs.
    """
    port, proxies = find_proxy(ports, services)
    # A proxy in its machine's network publishes no port, so it may be any service.
    anywhere = [node for own in places.values() for node in own]
    nodes = [node for one in proxies for node in places[one]] or anywhere
    proxy = Destination(own_first(nodes), port, speaks_tls=port == HTTPS, is_forwarded=False)
    visits = {service["ID"]: visits_for(service, "https" if port == HTTPS else "http") for service in services}
    return make_visits(visits, {one: proxy for one in visits if places[one]}, deadline)


def visit_behind_balancer(scheme: str, services: list[Json], nodes: list[Json], deadline: float) -> Json:
    """Sends each service the request that the load balancer would forward to it, at a manager's published port."""
    managers = own_first([node for node in nodes if node.get("ManagerStatus") and node["Status"]["State"] == "ready"])
    visits: Json = {}
    destinations = {}
    for service in services:
        ports, own = forwarded_ports(service), visits_for(service, scheme)
        # The load balancer's checks alone judge the services beyond the limit.
        if ports and sum(map(len, visits.values())) + len(own) <= MOST_VISITS:
            speaks_tls = labels_of(service).get("everswarm.protocol", "").strip().lower() == "https"
            visits[service["ID"]] = own
            destinations[service["ID"]] = Destination(managers, min(ports), speaks_tls, is_forwarded=True)
    return make_visits(visits, destinations, deadline)


def forwarded_ports(service: Json) -> list[int]:
    """The published ports among which `readPort` in lib/cluster/addresses/labels.ts chooses the lowest."""
    chosen = labels_of(service).get("everswarm.port", "").strip()
    ports = [
        port for port in (service.get("Endpoint") or {}).get("Ports") or []
        if port.get("Protocol") == "tcp" and port.get("PublishMode") == "ingress" and port.get("PublishedPort")
        and chosen in ("", str(port.get("TargetPort")))
    ]
    is_clear = len({port.get("TargetPort") for port in ports}) == 1
    return [port["PublishedPort"] for port in ports] if is_clear else []


def make_visits(visits: Json, destinations: dict[str, Destination], deadline: float) -> Json:
    due = [(visit, to) for one, to in destinations.items() for visit in visits[one]][:MOST_VISITS]
    threads = [threading.Thread(target=ask, args=arguments, daemon=True) for arguments in due]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(seconds_until(deadline))
    # Copies, because a thread may still write.
    return {one: [dict(visit) for visit in own] for one, own in visits.items()}
