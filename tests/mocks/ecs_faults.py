"""Faults that the mock of the ECS API can be told to have.

They are set as one JSON object; what it lacks is as usual.

  throttle_every   every so manieth request is answered Throttling.User
  errors           list of {action, status, code, times, html}: so many requests of that action are answered this way
  cut              {action: times}: so many take effect, but the connection ends without an answer
  older            as an older private cloud: the classic network, no VPC API, no NextToken, no list of Permissions
  no_default_vpc   the region has none
  looks, hidden_looks, initializing, stuck, no_public_ip   see Instances
"""
from ecs_api_error import ApiError
from ecs_instances import Instances
from ecs_request import Json

OF_INSTANCES = ("looks", "hidden_looks", "initializing", "stuck", "no_public_ip")


class Html(Exception):
    """An answer of something in front of the API, which knows no JSON."""


class Faults:
    def __init__(self, instances: Instances) -> None:
        self._instances = instances
        self._errors: list[Json] = []
        self._cut: dict[str, int] = {}
        self._throttle_every = 0
        self._requests = 0
        self.older = self.no_default_vpc = False

    def set(self, wanted: Json) -> None:
        self._errors = wanted.get("errors", [])
        self._cut = wanted.get("cut", {})
        self._throttle_every = wanted.get("throttle_every", 0)
        self.older, self.no_default_vpc = wanted.get("older", False), wanted.get("no_default_vpc", False)
        for name in OF_INSTANCES:
            if name in wanted:
                setattr(self._instances, name, wanted[name])

    def before(self, action: str) -> None:
        """Raises ApiError or Html instead of letting the request take effect."""
        self._requests += 1
        if self._throttle_every and self._requests % self._throttle_every == 0:
            raise ApiError(400, "Throttling.User", "Request was denied due to user flow control.")
        for error in self._errors:
            if error["action"] == action and error.get("times", 1) > 0:
                error["times"] = error.get("times", 1) - 1
                if error.get("html"):
                    raise Html()
                raise ApiError(error.get("status", 400), error["code"], error.get("message", ""))

    def loses_answer(self, action: str) -> bool:
        """After the request has taken effect."""
        if self._cut.get(action, 0) <= 0:
            return False
        self._cut[action] -= 1
        return True
