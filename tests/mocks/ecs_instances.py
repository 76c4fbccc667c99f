"""The instances of the mock: they change their state as they are looked at, so that no test waits for a time.

An instance is Pending, Stopped, Starting, Running or Stopping. It leaves a state between two others after it has been
described `looks` times.
"""
import itertools
import json
from collections.abc import Callable
from dataclasses import dataclass, field

from ecs_api_error import ApiError, not_found
from ecs_offer import takes
from ecs_request import Action, Json, Query

BETWEEN = {"Pending": "Stopped", "Starting": "Running", "Stopping": "Stopped"}


@dataclass
class Instance:
    id: str
    request: dict[str, str]
    tags: dict[str, str]
    private_ip: str
    status: str = "Pending"
    looks: int = 0
    public_ip: str = ""
    eip: dict[str, str] = field(default_factory=dict)
    vpc: str = ""
    initializing: int = 0  # so many deletions are refused

    def address(self) -> str:
        """The one by which others reach it."""
        return self.public_ip or self.eip.get("IpAddress") or self.private_ip

    def described(self) -> Json:
        """As DescribeInstanceAttribute answers; DescribeInstances has the same in a list."""
        private = {"IpAddress": [self.private_ip]}
        vpc = {"VpcId": self.vpc, "VSwitchId": self.request.get("VSwitchId", ""), "PrivateIpAddress": private}
        return {"InstanceId": self.id, "InstanceName": self.request.get("InstanceName", ""), "Status": self.status,
                "RegionId": self.request["RegionId"], "ZoneId": self.request.get("ZoneId") or "cn-hangzhou-b",
                "PublicIpAddress": {"IpAddress": [self.public_ip] if self.public_ip else []},
                "InnerIpAddress": {"IpAddress": []} if self.vpc else private,
                "EipAddress": self.eip or {"AllocationId": "", "IpAddress": ""},
                "VpcAttributes": vpc if self.vpc else {"PrivateIpAddress": {"IpAddress": []}}}


class Hosts:
    """What stands behind running instances; here nothing does."""

    def run(self, instance: Instance, authorized_keys: list[str]) -> None:
        """The instance has been started."""

    def end(self, instance: Instance) -> None:
        """It has been stopped."""

    def remove(self, instance: Instance) -> None:
        """It has been deleted."""


class Instances:
    def __init__(self, hosts: Hosts, looks: int, network: str) -> None:
        """`network`: the first two parts of all addresses."""
        self.network = network
        self.all: dict[str, Instance] = {}
        self.key_pairs: dict[str, str] = {}
        self.hosts = hosts
        self._numbers = itertools.count(2)  # the first address of a network is its router's
        self.looks = looks
        self.hidden_looks = 0  # so many lists lack a new instance
        self.initializing = 0
        self.stuck = ""  # a state that is never left
        self.no_public_ip = False
        self.zone_of_vswitch: Callable[[str], dict[str, str]] = lambda _: {}
        self.before_delete: Callable[[Instance], None] = lambda _: None

    def actions(self) -> dict[str, Action]:
        return {"CreateInstance": self.create, "RunInstances": self.run, "StartInstance": self.start,
                "DescribeInstances": self.list, "DescribeInstanceAttribute": self.describe, "StopInstance": self.stop,
                "RebootInstance": self.reboot, "DeleteInstance": self.delete, "AddTags": self.add_tags,
                "AllocatePublicIpAddress": self.allocate_public_ip, "ImportKeyPair": self.import_key_pair,
                "DeleteKeyPairs": self.delete_key_pairs}

    def find(self, query: Query) -> Instance:
        instance = self.all.get(query.need("InstanceId"))
        if instance is None:
            raise not_found("InstanceId")
        return instance

    def create(self, query: Query) -> Json:
        for name in ("ImageId", "InstanceType", "SecurityGroupId"):
            query.need(name)
        if query.get("KeyPairName") and query.get("KeyPairName") not in self.key_pairs:
            raise not_found("KeyPairName")
        if query.get("KeyPairName") and query.get("Password"):
            raise ApiError(400, "InvalidParameter.Conflict", "Password and KeyPairName exclude each other.")
        for parameter, disk in (("SystemDisk.Category", "System"), ("DataDisk.1.Category", "Data")):
            if not takes(query.get("InstanceType"), query.get(parameter)):
                raise ApiError(400, "Invalid%sDiskCategory.ValueNotSupported" % disk, "The category is not valid.")
        network = self.zone_of_vswitch(query.get("VSwitchId"))
        number = next(self._numbers)
        instance = Instance("i-%04d" % number, query.of_object(), query.tags(), "%s.1.%d" % (self.network, number),
                            looks=self.looks, vpc=network.get("VpcId", ""), initializing=self.initializing)
        self.all[instance.id] = instance
        return {"InstanceId": instance.id}

    def run(self, query: Query) -> Json:
        made = [self.all[self.create(query)["InstanceId"]] for _ in range(int(query.get("Amount") or 1))]
        for instance in made:
            instance.status = "Stopped"
            self._switch(instance, "Starting")
        return {"InstanceIdSets": {"InstanceIdSet": [instance.id for instance in made]}}

    def describe(self, query: Query) -> Json:
        instance = self.find(query)
        answer = instance.described()
        self._look(instance)
        return answer

    def list(self, query: Query) -> Json:
        if self.hidden_looks > 0 and self.all:
            self.hidden_looks -= 1
            return query.page_by_token(("Instances", "Instance"), [])
        wanted = query.tags().items()
        found = [each for each in self.all.values() if wanted <= each.tags.items()]
        answer = query.page_by_token(("Instances", "Instance"), [each.described() for each in found])
        for each in found:
            self._look(each)
        return answer

    def start(self, query: Query) -> Json:
        return self._change(self.find(query), ("Stopped",), "Starting")

    def reboot(self, query: Query) -> Json:
        return self._change(self.find(query), ("Running",), "Starting")

    def stop(self, query: Query) -> Json:
        return self._change(self.find(query), ("Running",), "Stopping")

    def delete(self, query: Query) -> Json:
        instance = self.find(query)
        if instance.initializing > 0:
            instance.initializing -= 1
            raise ApiError(403, "IncorrectInstanceStatus.Initializing", "The instance is initializing.")
        if instance.status != "Stopped" and not (instance.status == "Running" and query.get("Force") == "true"):
            raise ApiError(403, "IncorrectInstanceStatus", "The instance is %s." % instance.status)
        self.before_delete(instance)
        self.hosts.remove(instance)
        del self.all[instance.id]
        return {}

    def allocate_public_ip(self, query: Query) -> Json:
        instance = self.find(query)
        if instance.vpc or instance.request.get("InternetMaxBandwidthOut", "0") == "0":
            raise ApiError(403, "InvalidOperation.Bandwidth", "The instance cannot have a public address.")
        if instance.public_ip:
            raise ApiError(403, "AllocatedAlready", "The instance has a public address.")
        if self.no_public_ip:
            return {"IpAddress": ""}
        instance.public_ip = instance.private_ip.replace(self.network + ".1.", self.network + ".2.")
        return {"IpAddress": instance.public_ip}

    def add_tags(self, query: Query) -> Json:
        instance = self.all.get(query.need("ResourceId"))
        if instance is None:
            raise not_found("ResourceId")
        instance.tags.update(query.tags())
        return {}

    def import_key_pair(self, query: Query) -> Json:
        name = query.need("KeyPairName")
        if name in self.key_pairs:
            raise ApiError(400, "KeyPair.AlreadyExist", "The key pair already exist.")
        body = query.need("PublicKeyBody")
        if not body.startswith("ssh-rsa ") or "\n" in body:
            raise ApiError(400, "InvalidPublicKeyBody.Malformed", "The format is not supported.")
        self.key_pairs[name] = body
        return {"KeyPairName": name}

    def delete_key_pairs(self, query: Query) -> Json:
        for name in json.loads(query.need("KeyPairNames")):
            if any(instance.request.get("KeyPairName") == name for instance in self.all.values()):
                raise ApiError(400, "InvalidParameter.KeypairAlreadyAttachedInstance", "The key pair is in use.")
            self.key_pairs.pop(name, None)
        return {}

    def _change(self, instance: Instance, allowed: tuple[str, ...], to: str) -> Json:
        if instance.status not in allowed:
            raise ApiError(403, "IncorrectInstanceStatus", "The instance is %s." % instance.status)
        self._switch(instance, to)
        return {}

    def _switch(self, instance: Instance, to: str) -> None:
        instance.status, instance.looks = to, self.looks

    def _look(self, instance: Instance) -> None:
        """Time passes for it."""
        if instance.status not in BETWEEN or instance.status == self.stuck:
            return
        instance.looks -= 1
        if instance.looks > 0:
            return
        instance.status = BETWEEN[instance.status]
        if instance.status == "Running":
            key = self.key_pairs.get(instance.request.get("KeyPairName", ""))
            self.hosts.run(instance, [key] if key else [])
        else:
            self.hosts.end(instance)
