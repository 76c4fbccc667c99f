"""What surrounds the instances of the mock: security groups, VPCs with routes, elastic addresses, a load balancer."""
import itertools
import json

from ecs_api_error import ApiError, not_found
from ecs_faults import Faults
from ecs_instances import Instance, Instances
from ecs_request import Action, Json, Query

VPC = {"VpcId": "vpc-1", "VRouterId": "vrt-1", "IsDefault": False}
DEFAULT_VPC = {"VpcId": "vpc-2", "VRouterId": "vrt-2", "IsDefault": True}
VSWITCHES = [{"VSwitchId": key, "VpcId": vpc, "ZoneId": "cn-hangzhou-" + zone, "AvailableIpAddressCount": free}
             for key, vpc, zone, free in (("vsw-1", "vpc-1", "b", 250), ("vsw-2", "vpc-2", "h", 250),
                                          ("vsw-3", "vpc-2", "b", 0), ("vsw-4", "vpc-2", "b", 250))]
ECS_VERSION, VPC_VERSION = "2014-05-26", "2016-04-28"
VERSIONS = {"DescribeRouteTables": [ECS_VERSION], "DescribeRouteTableList": [VPC_VERSION],
            "DescribeRouteEntryList": [VPC_VERSION],
            **{action: [ECS_VERSION, VPC_VERSION] for action in (
                "DescribeVpcs", "DescribeVSwitches", "CreateRouteEntry", "DeleteRouteEntry", "AllocateEipAddress",
                "DescribeEipAddresses", "AssociateEipAddress", "UnassociateEipAddress", "ReleaseEipAddress")}}
BALANCER = "lb-1"


class SecurityGroups:
    def __init__(self, foreign: int) -> None:
        """`foreign`: so many groups of others come first in the list."""
        self.all: dict[str, Json] = {}
        for number in range(foreign):
            self._add("other-%d" % number, "vpc-2", "")

    def actions(self) -> dict[str, Action]:
        return {"DescribeSecurityGroups": self.list, "DescribeSecurityGroupAttribute": self.describe,
                "CreateSecurityGroup": self.create, "AuthorizeSecurityGroup": self.authorize}

    def _add(self, name: str, vpc: str, description: str) -> str:
        key = "sg-%04d" % (len(self.all) + 1)
        self.all[key] = {"SecurityGroupId": key, "SecurityGroupName": name, "VpcId": vpc, "Description": description,
                         "rules": []}
        return key

    def _find(self, query: Query) -> Json:
        if query.need("SecurityGroupId") not in self.all:
            raise not_found("SecurityGroupId")
        return self.all[query.get("SecurityGroupId")]

    def create(self, query: Query) -> Json:
        return {"SecurityGroupId": self._add(query.get("SecurityGroupName"), query.get("VpcId"),
                                             query.get("Description"))}

    def list(self, query: Query) -> Json:
        found = [{key: value for key, value in group.items() if key != "rules"} for group in self.all.values()
                 if not query.get("VpcId") or group["VpcId"] == query.get("VpcId")]
        return query.page_by_token(("SecurityGroups", "SecurityGroup"), found)

    def describe(self, query: Query) -> Json:
        group = self._find(query)
        return {**{key: value for key, value in group.items() if key != "rules"},
                "Permissions": {"Permission": group["rules"]}}

    def authorize(self, query: Query) -> Json:
        group = self._find(query)
        prefix = "" if query.is_older else "Permissions.1."
        rule = {"IpProtocol": query.need(prefix + "IpProtocol").upper(), "PortRange": query.need(prefix + "PortRange"),
                "SourceCidrIp": query.need(prefix + "SourceCidrIp"),
                "NicType": query.get(prefix + "NicType") or "intranet"}
        if group["VpcId"] and rule["NicType"] == "internet":
            raise ApiError(400, "InvalidNicType.Mismatch", "A group of a VPC has no such card.")
        if rule not in group["rules"]:
            group["rules"].append(rule)
        return {}


class VirtualNetworks:
    """A user's VPC and the default one; elastic addresses change their state as they are looked at."""

    def __init__(self, instances: Instances, faults: Faults) -> None:
        self._faults = faults
        self.routes: list[Json] = []
        self.addresses: dict[str, Json] = {}
        self.backends: dict[str, int] = {}
        self._instances = instances
        self._numbers = itertools.count(2)
        instances.before_delete = self._before_delete
        instances.zone_of_vswitch = self._network_of

    def actions(self) -> dict[str, Action]:
        return {"DescribeVpcs": self.list_vpcs, "DescribeVSwitches": self.list_vswitches,
                "DescribeRouteTableList": self.list_tables, "DescribeRouteEntryList": self.list_routes,
                "DescribeRouteTables": self.list_tables_with_routes, "CreateRouteEntry": self.create_route,
                "DeleteRouteEntry": self.delete_route, "AllocateEipAddress": self.allocate,
                "DescribeEipAddresses": self.list_addresses, "AssociateEipAddress": self.associate,
                "UnassociateEipAddress": self.unassociate, "ReleaseEipAddress": self.release,
                "DescribeLoadBalancerAttribute": self.describe_balancer, "AddBackendServers": self.add_backends,
                "RemoveBackendServers": self.remove_backends}

    def has(self, action: str, version: str) -> bool:
        """Whether the action exists in this version of the API. Those of instances and balancers always do."""
        served = ECS_VERSION if self._faults.older else VPC_VERSION
        return action not in VERSIONS or (version == served and version in VERSIONS[action])

    def _network_of(self, vswitch: str) -> dict[str, str]:
        if not vswitch and self._faults.older:
            return {}
        if not vswitch:
            raise ApiError(403, "InvalidOperation.NetworkType", "The classic network has ended.")
        found = [each for each in VSWITCHES if each["VSwitchId"] == vswitch]
        if not found:
            raise not_found("VSwitchId")
        return {"VpcId": str(found[0]["VpcId"])}

    def _before_delete(self, instance: Instance) -> None:
        if any(route["InstanceId"] == instance.id for route in self.routes):
            raise ApiError(400, "DependencyViolation.RouteEntry", "The instance is the next hop of a route.")
        for address in self.addresses.values():
            if address["InstanceId"] == instance.id:
                address.update(Status="Available", InstanceId="")
        self.backends.pop(instance.id, None)

    def list_vpcs(self, query: Query) -> Json:
        vpcs = [VPC] if self._faults.older or self._faults.no_default_vpc else [VPC, DEFAULT_VPC]
        return query.page(("Vpcs", "Vpc"), [each for each in vpcs if query.get("VpcId") in ("", each["VpcId"]) and
                                            query.get("IsDefault") in ("", str(each["IsDefault"]).lower())])

    @staticmethod
    def list_vswitches(query: Query) -> Json:
        found = [each for each in VSWITCHES if all(query.get(key) in ("", each[key]) for key in ("VpcId", "VSwitchId"))]
        return query.page(("VSwitches", "VSwitch"), found)

    @staticmethod
    def list_tables(query: Query) -> Json:
        tables = {"vpc-1": {"vtb-2": "Custom", "vtb-1": "System"}, "vpc-2": {"vtb-3": "System"}}
        found = [{"RouteTableId": key, "RouteTableType": kind}
                 for key, kind in tables.get(query.need("VpcId"), {}).items()]
        return query.page(("RouterTableList", "RouterTableListType"), found)

    def list_routes(self, query: Query) -> Json:
        routes = [{"DestinationCidrBlock": route["DestinationCidrBlock"], "Status": route["Status"],
                   "NextHops": {"NextHop": [{"NextHopType": "Instance", "NextHopId": route["InstanceId"]}]}}
                  for route in self.routes if query.need("RouteTableId") == "vtb-1"]
        return query.page_by_token(("RouteEntrys", "RouteEntry"), routes, "MaxResult")

    def list_tables_with_routes(self, query: Query) -> Json:
        if query.need("VRouterId") != VPC["VRouterId"]:
            raise not_found("VRouterId")
        tables = [{"RouteTableId": "vtb-2", "RouteTableType": "Custom", "RouteEntrys": {"RouteEntry": []}},
                  {"RouteTableId": "vtb-1", "RouteTableType": "System", "RouteEntrys": {"RouteEntry": self.routes}}]
        return query.page(("RouteTables", "RouteTable"), tables)

    def create_route(self, query: Query) -> Json:
        if query.need("RouteTableId") != "vtb-1" or query.need("NextHopType") != "Instance":
            raise not_found("RouteTableId")
        self.routes.append({"DestinationCidrBlock": query.need("DestinationCidrBlock"),
                            "InstanceId": query.need("NextHopId"), "Status": "Available"})
        return {}

    def delete_route(self, query: Query) -> Json:
        wanted = (query.need("DestinationCidrBlock"), query.need("NextHopId"))
        found = [route for route in self.routes if (route["DestinationCidrBlock"], route["InstanceId"]) == wanted]
        if not found:
            raise ApiError(404, "InvalidRouteEntry.NotFound")
        self.routes.remove(found[0])
        return {}

    def allocate(self, query: Query) -> Json:
        if not 1 <= int(query.need("Bandwidth")) <= 100:
            raise ApiError(400, "InvalidBandwidth.Malformed")
        number = next(self._numbers)
        key = "eip-%04d" % number
        address = "%s.3.%d" % (self._instances.network, number)
        self.addresses[key] = {"AllocationId": key, "IpAddress": address, "Status": "Available", "InstanceId": ""}
        return {"AllocationId": key, "EipAddress": address}

    def _address(self, query: Query, status: str) -> Json:
        address = self.addresses.get(query.need("AllocationId"))
        if address is None:
            raise not_found("AllocationId")
        if address["Status"] != status:
            raise ApiError(400, "IncorrectEipStatus", "The address is %s." % address["Status"])
        return address

    def list_addresses(self, query: Query) -> Json:
        found = [each for each in self.addresses.values() if query.get("AllocationId") in ("", each["AllocationId"])]
        answer = query.page(("EipAddresses", "EipAddress"), [dict(each) for each in found])
        for each in found:
            each["Status"] = {"Associating": "InUse", "Unassociating": "Available"}.get(each["Status"], each["Status"])
        return answer

    def associate(self, query: Query) -> Json:
        address, instance = self._address(query, "Available"), self._instances.find(query)
        address.update(Status="Associating", InstanceId=instance.id)
        instance.eip = {"AllocationId": address["AllocationId"], "IpAddress": address["IpAddress"]}
        return {}

    def unassociate(self, query: Query) -> Json:
        self._address(query, "InUse").update(Status="Unassociating", InstanceId="")
        self._instances.find(query).eip = {}
        return {}

    def release(self, query: Query) -> Json:
        del self.addresses[self._address(query, "Available")["AllocationId"]]
        return {}

    def _check_balancer(self, query: Query) -> None:
        if query.need("LoadBalancerId") != BALANCER:
            raise not_found("LoadBalancerId")

    def describe_balancer(self, query: Query) -> Json:
        self._check_balancer(query)
        return {"LoadBalancerId": BALANCER, "Address": "10.90.4.1"}

    def add_backends(self, query: Query) -> Json:
        self._check_balancer(query)
        for server in json.loads(query.need("BackendServers")):
            if server["ServerId"] not in self._instances.all:
                raise not_found("ServerId")
            self.backends[server["ServerId"]] = int(server["Weight"])
        return {}

    def remove_backends(self, query: Query) -> Json:
        self._check_balancer(query)
        for server in json.loads(query.need("BackendServers")):
            self.backends.pop(server["ServerId"], None)
        return {}
