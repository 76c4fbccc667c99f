"""The mock of the ECS API refuses what the real one refuses."""
import time
import unittest

from ecs_api_error import ApiError
from ecs_instances import Hosts
from ecs_mock import Cloud
from ecs_request import encoded, signature

KNOWN = {"Version": "2014-05-26", "SignatureMethod": "HMAC-SHA1", "SignatureVersion": "1.0", "AccessKeyId": "testid"}


class EcsMockTest(unittest.TestCase):
    def setUp(self) -> None:
        self.cloud = Cloud(Hosts())
        self.nonce = 0

    def query(self, action: str, **parameters: str) -> str:
        self.nonce += 1
        every = {**KNOWN, "Action": action, "Format": "JSON", "RegionId": "cn-hangzhou",
                 "SignatureNonce": str(self.nonce), "Timestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
                 **{name.replace("_", "."): value for name, value in parameters.items()}}
        every["Signature"] = signature(every, "testsecret")
        return "&".join("%s=%s" % (name, encoded(value)) for name, value in every.items())

    def refusal(self, text: str) -> str:
        with self.assertRaises(ApiError) as caught:
            self.cloud.answer(text)
        return caught.exception.code

    def create(self, **more: str) -> str:
        wanted = {"ImageId": "debian", "InstanceType": "ecs.n4.small", "SecurityGroupId": "sg-0001",
                  "VSwitchId": "vsw-1", **more}
        return self.query("CreateInstance", **wanted)

    def test_signatures_are_those_of_the_documentation(self) -> None:
        first = {**KNOWN, "Action": "DescribeRegions", "Format": "XML", "Timestamp": "2016-02-23T12:46:24Z",
                 "SignatureNonce": "3ee8c1b8-83d3-44af-a94f-4e0ad82fd6cf"}
        self.assertEqual(signature(first, "testsecret"), "OLeaidS1JvxuMvnyHOwuJ+uX5qY=")
        second = {**KNOWN, "Action": "CreateInstance", "Format": "JSON", "InstanceName": "node1",
                  "Password": "aB1 *~+/&=%", "RegionId": "cn-hangzhou", "SignatureNonce": "n-1",
                  "Timestamp": "2026-01-02T03:04:05Z"}
        self.assertEqual(signature(second, "testsecret"), "6UM4N+WmNPD6fsxBPyxWPNjheo8=")

    def test_a_changed_byte_or_a_repeated_nonce_is_refused(self) -> None:
        text = self.query("DescribeImages")
        self.assertEqual(self.refusal(text.replace("cn-hangzhou", "cn-hangzhoV")), "SignatureDoesNotMatch")
        self.assertIsNotNone(self.cloud.answer(text))
        self.assertEqual(self.refusal(text), "SignatureNonceUsed")

    def test_a_client_token_stands_for_one_instance(self) -> None:
        first = self.cloud.answer(self.create(ClientToken="t"))
        again = self.cloud.answer(self.create(ClientToken="t"))
        self.assertEqual((first or {})["InstanceId"], (again or {})["InstanceId"])
        self.assertEqual(self.refusal(self.create(ClientToken="t", ZoneId="cn-hangzhou-b")),
                         "IdempotentParameterMismatch")
        self.assertEqual(len(self.cloud.instances.all), 1)

    def test_instances_of_run_instances_start_by_themselves(self) -> None:
        answer = self.cloud.answer(self.query("RunInstances", ImageId="debian", InstanceType="ecs.n4.small",
                                              SecurityGroupId="sg-0001", VSwitchId="vsw-1", Amount="2")) or {}
        ids = answer["InstanceIdSets"]["InstanceIdSet"]
        self.assertEqual([self.cloud.instances.all[key].status for key in ids], ["Starting", "Starting"])

    def test_lists_have_pages(self) -> None:
        first = self.cloud.answer(self.query("DescribeSecurityGroups", MaxResults="50")) or {}
        last = self.cloud.answer(self.query("DescribeSecurityGroups", NextToken=first["NextToken"])) or {}
        self.assertEqual((len(last["SecurityGroups"]["SecurityGroup"]), last["NextToken"]), (10, ""))

    def test_what_is_retired_is_refused_unless_the_cloud_is_older(self) -> None:
        def requests() -> list[str]:
            return [self.create(VSwitchId=""), self.query("AllocateEipAddress", Bandwidth="1"),
                    self.query("DescribeRouteTables", VRouterId="vrt-1"),
                    self.query("DescribeInstances", PageNumber="1"),
                    self.query("AuthorizeSecurityGroup", SecurityGroupId="sg-0001", IpProtocol="tcp",
                               PortRange="22/22", SourceCidrIp="0.0.0.0/0")]

        self.assertEqual([self.refusal(text) for text in requests()],
                         ["InvalidOperation.NetworkType", "InvalidAction.NotFound", "InvalidAction.NotFound",
                          "InvalidParameter", "MissingParameter"])
        self.cloud.faults.set({"older": True})
        for text in requests():
            self.assertIsNotNone(self.cloud.answer(text))


if __name__ == "__main__":
    unittest.main()
