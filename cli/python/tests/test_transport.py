"""Tests requests to coordinators that are down, have no leader, or reject the request."""

import gzip
import http.client
import inspect
import itertools
import json
import socket
import sys
import threading
import unittest
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import FrameType
from unittest import mock

import cohort
from cohort.transport import Transport, encode


class Coordinator:
    """A fake coordinator that returns the given responses in order, repeats the last, and records the requests."""

    def __init__(self, test: unittest.TestCase, *replies: tuple[int, object]) -> None:
        self.seen: list[tuple[str, str, dict[str, str], bytes]] = []
        left = list(replies)
        seen = self.seen

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def handle(self) -> None:
                with suppress(ConnectionError):  # an interrupted client disconnects
                    super().handle()

            def _answer(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                seen.append((self.command, self.path, dict(self.headers), body))
                status, reply = left.pop(0) if len(left) > 1 else left[0]
                text = reply if isinstance(reply, bytes) else json.dumps(reply).encode()
                self.send_response(status)
                if isinstance(reply, bytes):
                    self.send_header("Content-Encoding", "gzip")
                self.send_header("Content-Length", str(len(text)))
                self.send_header("Cohort-Index", "7")
                if status == 429:
                    self.send_header("Retry-After", "1")
                self.end_headers()
                self.wfile.write(text)
                self.close_connection = status == 202  # without sending "Connection: close"

            do_GET = do_POST = do_PUT = _answer  # noqa: N815

            def log_message(self, format: str, *args: object) -> None:
                pass

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()
        test.addCleanup(server.server_close)
        test.addCleanup(server.shutdown)
        self.addr = f"127.0.0.1:{server.server_port}"


class TransportTest(unittest.TestCase):
    def transport(self, addr: str, token: str = "") -> Transport:
        t = Transport(addr, token)
        self.addCleanup(t.close)
        return t

    def test_a_truncated_download_is_retried(self) -> None:
        whole = gzip.compress(b"student\nann\n")
        server = Coordinator(self, (200, whole[:-1]), (200, whole))
        response = self.transport(server.addr).request("GET", "/v1/jobs/j/scores")
        self.assertEqual(response.body, b"student\nann\n")
        self.assertEqual([headers["Accept-Encoding"] for _, _, headers, _ in server.seen], ["gzip", "gzip"])

    @mock.patch("cohort.transport.PATIENCE", 0.0)
    def test_ctrl_c_is_never_lost(self) -> None:
        """Python handles a signal when it enters a function, so this test interrupts each such point in turn."""
        transport = self.transport(Coordinator(self, (200, {})).addr)
        calls = 0

        def interrupt(frame: FrameType, event: str, _: object) -> None:
            nonlocal calls
            if event == "call" and not frame.f_code.co_flags & inspect.CO_GENERATOR:
                calls += 1
                if calls == point:
                    raise KeyboardInterrupt

        for point in itertools.count(1):
            transport.request("GET", "/")
            calls = 0
            try:
                sys.setprofile(interrupt)
                transport.request("GET", "/")
            except KeyboardInterrupt:
                continue
            finally:
                sys.setprofile(None)
            self.assertLess(calls, point, "the interrupt was lost")
            break
        self.assertGreater(point, 10)

    def test_every_truncation_is_detected(self) -> None:
        whole = gzip.compress(b"student\nann\n")
        server = Coordinator(self, *((200, whole[:size]) for size in range(len(whole))))
        for size in range(len(whole)):
            with self.subTest(size=size), self.assertRaisesRegex(cohort.Unavailable, "incomplete"):
                self.transport(server.addr).request("GET", "/v1/jobs/j/scores")

    def test_a_submission_lists_its_overrides(self) -> None:
        server = Coordinator(self, (200, {"id": "x"}))
        client = cohort.Client(server.addr)
        client.submit({"name": "x", "kind": "graph"}, {"fresh": True, "source": {"accept_gap": True}})
        self.assertEqual(json.loads(server.seen[-1][3])["overrides"], "fresh,source.accept_gap")

    def test_a_submission_passes_on_the_clusters_warning(self) -> None:
        server = Coordinator(self, (200, {"id": "x", "warning": "the pool is empty"}))
        client = cohort.Client(server.addr)
        with self.assertWarnsRegex(UserWarning, "the pool is empty"):
            self.assertEqual(client.submit({"name": "x", "kind": "graph"}), "x")

    def test_a_shed_request_is_retried_with_jitter(self) -> None:
        shed = (429, {"code": "too_many", "error": "overloaded"})
        busy = Coordinator(self, shed, shed, (200, {"id": "x"}))
        with mock.patch("cohort.transport.pause") as pause:
            self.assertEqual(self.transport(busy.addr).request("POST", "/v1/jobs", {}).json(), {"id": "x"})
        delays = {call.args[0] for call in pause.call_args_list} - {0}
        self.assertEqual(len(delays), 2)
        self.assertGreaterEqual(min(delays), 1)
        self.assertEqual(len({headers["Cohort-Request-Id"] for _, _, headers, _ in busy.seen}), 1)

    def test_lasting_overload_is_raised(self) -> None:
        busy = Coordinator(self, (429, {"code": "too_many", "error": "overloaded"}))
        with mock.patch("cohort.transport.PATIENCE", -1), self.assertRaises(cohort.Overloaded) as raised:
            self.transport(busy.addr).request("GET", "/v1/jobs")
        self.assertEqual(raised.exception.retry_after, 1)

    def test_the_next_coordinator_is_asked_with_the_same_request_id(self) -> None:
        follower = Coordinator(self, (503, {"code": "unavailable", "error": "no leader"}))
        leader = Coordinator(self, (200, {"id": "x"}))
        answer = self.transport(f"{follower.addr}, http://{leader.addr}", "secret").request(
            "POST", "/v1/jobs", {"a": 1}
        )
        self.assertEqual((answer.json(), answer.index), ({"id": "x"}, 7))
        (_, _, first, _), (method, path, second, body) = follower.seen[0], leader.seen[0]
        self.assertEqual((method, path, body), ("POST", "/v1/jobs", b'{"a": 1}'))
        self.assertEqual(first["Cohort-Request-Id"], second["Cohort-Request-Id"])
        self.assertEqual(second["Authorization"], "Bearer secret")

    @mock.patch("cohort.transport.PATIENCE", 0.0)
    def test_a_static_token_is_not_sent_without_proof(self) -> None:
        token = "0123456789abcdef" * 3
        server = Coordinator(self, (200, {"authority": "", "proof": "00"}))
        with self.assertRaises(cohort.Unavailable):
            self.transport(server.addr, token).request("GET", "/v1/jobs")
        self.assertNotIn(token, repr(server.seen))

    def test_a_long_list_of_jobs_is_read_page_by_page(self) -> None:
        jobs = [{"create_index": k} for k in range(1002, 0, -1)]
        server = Coordinator(self, (200, jobs[:1000]), (200, jobs[1000:]))
        client = cohort.Client(server.addr)
        self.addCleanup(client.close)
        self.assertEqual(client.jobs(limit=0), jobs)
        self.assertEqual(server.seen[1][1], "/v1/jobs?limit=1000&before=3")

    def test_a_coordinator_without_a_leader_is_asked_again(self) -> None:
        electing = Coordinator(self, (503, {"error": "no leader"}), (503, {"error": "no leader"}), (200, "done"))
        self.assertEqual(self.transport(electing.addr).request("GET", "/v1/jobs").json(), "done")

    @mock.patch("cohort.transport.pause")
    def test_a_late_gateway_timeout_is_retried_with_the_same_request_id(self, _: mock.Mock) -> None:
        proxy = Coordinator(self, (504, "upstream timed out"), (200, "done"))
        with mock.patch("cohort.transport.time") as clock:
            clock.monotonic = lambda: 60.0 * len(proxy.seen)  # each response takes a minute
            self.assertEqual(self.transport(proxy.addr).request("POST", "/v1/jobs", {}).json(), "done")
        first, second = (headers["Cohort-Request-Id"] for _, _, headers, _ in proxy.seen)
        self.assertEqual(first, second)

    @mock.patch("cohort.transport.pause")
    def test_a_retry_waits_longer(self, _: mock.Mock) -> None:
        transport = self.transport("127.0.0.1:1,127.0.0.1:2")
        failures = [TimeoutError()] * 4 + [cohort.Denied()]
        with mock.patch.object(transport, "_connect", side_effect=failures) as connect:
            self.assertRaises(cohort.Denied, transport.request, "GET", "/v1/jobs")
        self.assertEqual([call.args[1] for call in connect.call_args_list], [10, 10, 20, 20, 40])

    def test_the_path_of_an_address_is_a_prefix(self) -> None:
        server = Coordinator(self, (200, "done"))
        for addr in (f"http://{server.addr}/cohort/", f"{server.addr}/a b/c%2Fd"):
            self.transport(addr).request("GET", "/v1/jobs")
        self.assertEqual([path for _, path, _, _ in server.seen], ["/cohort/v1/jobs", "/a%20b/c%2Fd/v1/jobs"])

    def test_the_proof_of_a_static_token_is_requested_below_the_prefix(self) -> None:
        server = Coordinator(self, (503, {}))
        without_tls = http.client.HTTPConnection(server.addr)
        with (
            mock.patch("http.client.HTTPSConnection", return_value=without_tls),
            mock.patch("cohort.transport.PATIENCE", -1),
            self.assertRaises(cohort.Unavailable),
        ):
            self.transport(f"https://{server.addr}/cohort", "s" * 48).request("GET", "/v1/jobs")
        self.assertEqual({path.partition("?")[0] for _, path, _, _ in server.seen}, {"/cohort/v1/ca/proof"})

    def test_proxy_variables_are_ignored(self) -> None:
        proxy = Coordinator(self, (200, "proxy"))
        server = Coordinator(self, (200, "direct"))
        variables = dict.fromkeys(("http_proxy", "HTTP_PROXY", "HTTPS_PROXY"), f"http://{proxy.addr}")
        with mock.patch.dict("os.environ", variables, clear=True):
            self.assertEqual(self.transport(server.addr).request("GET", "/v1/jobs").json(), "direct")

    def test_a_connection_that_the_server_has_closed_is_replaced(self) -> None:
        server = Coordinator(self, (202, 1), (202, 2), (200, 3))
        transport = self.transport(server.addr)
        self.assertEqual([transport.request("GET", "/").json() for _ in range(3)], [1, 2, 3])

    def test_an_error_has_the_servers_message(self) -> None:
        for status, reply, kind in (
            (400, {"code": "invalid", "error": "why"}, cohort.InvalidRequest),
            (404, {"error_code": "RESOURCE_DOES_NOT_EXIST", "message": "why"}, cohort.NotFound),
            (401, {"code": "unauthenticated", "error": "why"}, cohort.Denied),
            (500, "why", cohort.Error),
        ):
            with self.subTest(status), self.assertRaisesRegex(kind, "why"):
                self.transport(Coordinator(self, (status, reply)).addr).request("GET", "/")

    @mock.patch("cohort.transport.SHORT_TIMEOUT", 0.2)
    def test_a_frozen_coordinator_is_given_up(self) -> None:
        frozen = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        other = Coordinator(self, (200, "done"))
        transport = self.transport(f"127.0.0.1:{frozen.getsockname()[1]},{other.addr}")
        self.assertEqual(transport.request("GET", "/v1/jobs").json(), "done")

    @mock.patch("cohort.transport.PATIENCE", 0.2)
    def test_whoever_is_silent_is_named(self) -> None:
        with self.assertRaisesRegex(cohort.Unavailable, r"no response from http://127.0.0.1:1 \(Connection refused\)"):
            self.transport("127.0.0.1:1").request("GET", "/")

    def test_an_address_that_is_none_is_named(self) -> None:
        for addr in ("ftp://a:1", ",", "http://", "http://a:1/b?c=d", "a:1#b"):
            with self.subTest(addr), self.assertRaisesRegex(ValueError, "addr"):
                Transport(addr)

    def test_numbers_of_numpy_are_sent_as_numbers(self) -> None:
        import numpy as np

        self.assertEqual(encode({"a": np.int64(3), "b": np.bool_(True)}), b'{"a": 3, "b": true}')
        with self.assertRaisesRegex(TypeError, "type object"):
            encode({"a": object()})
