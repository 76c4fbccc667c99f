"""One request to the mock of the ECS API: its parameters, its signature, and lists as they are answered.

The signature is checked as Alibaba Cloud describes it for RPC APIs: HMAC-SHA1 over the sorted, percent-encoded query.
"""
import base64
import hashlib
import hmac
import time
from collections.abc import Callable
from datetime import datetime, timezone
from typing import Any
from urllib.parse import parse_qsl, quote

from ecs_api_error import ApiError, missing

Json = dict[str, Any]
CLOCK_TOLERANCE = 15 * 60  # seconds
PAGE_SIZE, PAGE_SIZE_MAX = 10, 50


def encoded(text: str) -> str:
    return quote(text, safe="-_.~")


def signature(parameters: dict[str, str], secret: str) -> str:
    query = "&".join("%s=%s" % (encoded(key), encoded(parameters[key])) for key in sorted(parameters))
    text = "GET&%2F&" + encoded(query)
    return base64.b64encode(hmac.new((secret + "&").encode(), text.encode(), hashlib.sha1).digest()).decode()


class Authority:
    """Knows the access keys, and the nonces that were used."""

    def __init__(self, keys: dict[str, str], tokens: dict[str, str]) -> None:
        self._keys = keys
        self._tokens = tokens  # of temporary keys
        self._nonces: set[str] = set()

    def check(self, parameters: dict[str, str]) -> None:
        """Raises ApiError unless the request is signed, new and of this time."""
        unsigned = {key: value for key, value in parameters.items() if key != "Signature"}
        key, nonce = parameters.get("AccessKeyId", ""), parameters.get("SignatureNonce", "")
        if key not in self._keys:
            raise ApiError(404, "InvalidAccessKeyId.NotFound", "Specified access key is not found.")
        if self._tokens.get(key, "") != parameters.get("SecurityToken", ""):
            raise ApiError(400, "InvalidSecurityToken.Malformed", "The specified SecurityToken is malformed.")
        if not hmac.compare_digest(parameters.get("Signature", ""), signature(unsigned, self._keys[key])):
            text = "Specified signature is not matched with our calculation. server string to sign is:" + repr(unsigned)
            raise ApiError(400, "SignatureDoesNotMatch", text)
        self._check_time(parameters.get("Timestamp", ""))
        if not nonce or nonce in self._nonces:
            raise ApiError(400, "SignatureNonceUsed", "Specified signature nonce was used already.")
        self._nonces.add(nonce)

    @staticmethod
    def _check_time(text: str) -> None:
        try:
            sent = datetime.strptime(text, "%Y-%m-%dT%H:%M:%SZ").replace(tzinfo=timezone.utc).timestamp()
        except ValueError:
            raise ApiError(400, "InvalidTimeStamp.Format", "Specified time stamp is not well formatted.") from None
        if abs(sent - time.time()) > CLOCK_TOLERANCE:
            raise ApiError(400, "InvalidTimeStamp.Expired", "Specified time stamp or date value is expired.")


class Query:
    """The parameters of a request."""

    def __init__(self, text: str, is_older: bool = False) -> None:
        self.is_older = is_older  # the fault `older` of ecs_faults.py
        pairs = parse_qsl(text, keep_blank_values=True, strict_parsing=bool(text))
        self.all = dict(pairs)
        if len(self.all) != len(pairs):
            raise ApiError(400, "RepeatedParameter", "A parameter was given twice.")

    def get(self, name: str) -> str:
        return self.all.get(name, "")

    def need(self, name: str) -> str:
        if not self.get(name):
            raise missing(name)
        return self.all[name]

    def tags(self) -> dict[str, str]:
        numbers = [name.split(".")[1] for name in self.all if name.startswith("Tag.") and name.endswith(".Key")]
        return {self.get("Tag.%s.Key" % number): self.get("Tag.%s.Value" % number) for number in numbers}

    def of_object(self) -> dict[str, str]:
        """What a repetition with the same ClientToken must have in common with the first request."""
        changing = ("Signature", "SignatureNonce", "Timestamp")
        return {key: value for key, value in self.all.items() if key not in changing}

    def page(self, path: tuple[str, str], items: list[Json]) -> Json:
        """The part of a list that the request asks for."""
        number, size = int(self.get("PageNumber") or 1), int(self.get("PageSize") or PAGE_SIZE)
        if not 1 <= size <= PAGE_SIZE_MAX or number < 1:
            raise ApiError(400, "InvalidParameter", "The page does not exist.")
        shown = items[(number - 1) * size:number * size]
        return {path[0]: {path[1]: shown}, "TotalCount": len(items), "PageNumber": number, "PageSize": size}

    def page_by_token(self, path: tuple[str, str], items: list[Json], limit: str = "MaxResults") -> Json:
        """The same for actions that have NextToken. Their parameters for numbered pages are refused."""
        if self.is_older:
            return self.page(path, items)
        if self.get("PageNumber") or self.get("PageSize"):
            raise ApiError(400, "InvalidParameter", "Use NextToken.")
        begin = int(self.get("NextToken") or 0)
        end = begin + int(self.get(limit) or PAGE_SIZE)
        return {path[0]: {path[1]: items[begin:end]}, "NextToken": str(end) if end < len(items) else ""}


Action = Callable[[Query], Json]
