"""Sends the single HTTP requests of a visit. It connects only to the Swarm's own machines."""

import http.client
import socket
import ssl
import time
from dataclasses import dataclass
from typing import NamedTuple, Union

from everswarm.reports.certificate import covers, validity_of
from everswarm.reports.redirects import PORTS, Page, Response
from everswarm.swarm import Json

CONNECT_SECONDS = 1
# As long as the load balancer waits for a health check.
ANSWER_SECONDS = 4
# The same as `VISIT_HEADERS` in lib/cluster/addresses/sites.ts.
VISIT_HEADERS = ("User-Agent: everswarm", "Accept: */*", "Accept-Language: en")


class Destination(NamedTuple):
    """Where a visit connects. The first of the IP addresses that accepts the connection gets the request."""
    addresses: list[str]
    port: int
    speaks_tls: bool
    # The visit takes the place of the load balancer, which accepts any certificate and adds its own headers.
    is_forwarded: bool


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


@dataclass
class Client:
    """Requests the pages of one host."""

    host: str
    # By the scheme of the page.
    destinations: dict[str, Destination]
    # Gets `certificate` and `firstAnswerMs` at once, because the deadline may come before the visit's last answer.
    visit: Json

    def request(self, page: Page, cookies: list[str]) -> Union[Response, str]:
        """Without a response, returns the word for the visit's answer."""
        to = self.destinations[page.scheme]
        try:
            stream = connect(to.addresses, to.port)
        except OSError as error:
            # A security group may admit only the visitors.
            return "refused" if isinstance(error, ConnectionRefusedError) else "unknown"
        try:
            stream.settimeout(ANSWER_SECONDS)
            return self.send_securely(stream, page, cookies) if to.speaks_tls else self.send(stream, page, cookies)
        except socket.timeout:
            return "silent"
        except (ConnectionError, http.client.HTTPException):
            return "refused"
        except (OSError, IndexError, ValueError):
            # For example, the proxy demands a client's certificate.
            return "unknown"
        finally:
            stream.close()

    def send(self, stream: socket.socket, page: Page, cookies: list[str]) -> Response:
        head = [f"GET {page.target} HTTP/1.1", f"Host: {self.host}", *VISIT_HEADERS]
        if self.destinations[page.scheme].is_forwarded:
            head += [f"X-Forwarded-Proto: {page.scheme}", f"X-Forwarded-Port: {PORTS[page.scheme]}"]
            head += [f"X-Forwarded-For: {stream.getsockname()[0]}"]
        if cookies:
            head += [f"Cookie: {'; '.join(cookies)}"]
        began = time.monotonic()
        stream.sendall("\r\n".join([*head, "Connection: close", "", ""]).encode("latin-1"))
        with http.client.HTTPResponse(stream) as answer:
            answer.begin()
            self.visit.setdefault("firstAnswerMs", round((time.monotonic() - began) * 1000))
            return Response(answer.status, answer.headers.get("Location", ""), answer.headers.get_all("Set-Cookie", []))

    def send_securely(self, stream: socket.socket, page: Page, cookies: list[str]) -> Union[Response, str]:
        is_forwarded = self.destinations[page.scheme].is_forwarded
        # It sends no secret. The authority may be a private one, or that of Cloudflare's proxy.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        try:
            secure = context.wrap_socket(stream, server_hostname=self.host)
        except ssl.SSLEOFError as error:
            raise ConnectionResetError() from error
        except ssl.SSLError:
            # Without a certificate, Caddy ends the handshake. Traefik shows one for another name.
            return "unknown" if is_forwarded else "uncertified"
        with secure:
            if is_forwarded:
                return self.send(secure, page, cookies)
            certificate = secure.getpeercert(binary_form=True) or b""
            if not covers(certificate, self.host):
                return "uncertified"
            start, end = validity_of(certificate)
            self.visit["certificate"] = {"startsAt": start * 1000, "endsAt": end * 1000}
            return "expired" if end < time.time() else self.send(secure, page, cookies)
