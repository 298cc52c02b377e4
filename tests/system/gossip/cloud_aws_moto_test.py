#!/usr/bin/env python3
"""moto judges the provider aws: it checks each signature, session token and permission.

Its metadata has no identity document and no valid key, so a stand-in serves a key of its STS.
"""

import json
import logging
import os
import tempfile

from harness import cloud, network, use_library
from harness.comparisons import same
from harness.setups import need_namespaces, tool_or_skip
from harness.tap import Tap

URL, REGION = "http://127.0.0.1:5000", "eu-west-1"
# Characters that a form must escape. A blank is left out: moto checks the signature against its own
# encoding of the form, which has + for %20, and not against the bytes that were sent.
TAG = {"Key": "rôle:a", "Value": "b&c=d+e/f"}


def policy(action, **rest):
    statement = {"Effect": "Allow", "Action": action, **(rest or {"Resource": "*"})}
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def words_of(key):
    return f"access_key_id={key['AccessKeyId']} secret_access_key={key['SecretAccessKey']}"


class Moto:
    def __init__(self):
        # No variable or file of this machine may lead boto3 elsewhere.
        os.environ.update(cloud.SAFE, AWS_EC2_METADATA_DISABLED="true")
        os.environ["MOTO_EC2_LOAD_DEFAULT_AMIS"] = "false"
        import boto3
        from moto.server import ThreadedMotoServer

        logging.getLogger("werkzeug").setLevel(logging.ERROR)
        ThreadedMotoServer("127.0.0.1", 5000, verbose=False).start()
        session = boto3.Session("dummy", "dummy", region_name=REGION)
        self.ec2, self.iam, self.sts = (
            session.client(name, endpoint_url=URL) for name in ("ec2", "iam", "sts")
        )
        self.reader, self.stranger = self.user("reader", "ec2:*"), self.user("stranger", "s3:*")
        trust = policy("sts:AssumeRole", Principal={"AWS": "*"})
        self.role = self.iam.create_role(RoleName="r", AssumeRolePolicyDocument=trust)["Role"]
        rights = policy("ec2:DescribeInstances")
        self.iam.put_role_policy(RoleName="r", PolicyName="p", PolicyDocument=rights)
        key = self.sts.assume_role(RoleArn=self.role["Arn"], RoleSessionName="ss")["Credentials"]
        self.key = {name: key[name] for name in ("AccessKeyId", "SecretAccessKey")}
        self.key["Token"] = key["SessionToken"]
        self.metadata = cloud.Server(self.metadata_answer)
        self.instances = {}
        vpc = self.ec2.create_vpc(CidrBlock="127.0.0.0/16")["Vpc"]["VpcId"]
        self.subnet = self.ec2.create_subnet(VpcId=vpc, CidrBlock="127.0.0.0/16")["Subnet"]
        self.run("127.0.9.9", TAG | {"Value": "other"})
        self.variables = {
            "AWS_EC2_METADATA_DISABLED": "false",
            "AWS_EC2_METADATA_SERVICE_ENDPOINT": self.metadata.url,
            "AWS_ENDPOINT_URL_STS": URL,
        }
        self.line = f'provider=aws tag_key="{TAG["Key"]}" tag_value="{TAG["Value"]}" endpoint={URL}'

    def user(self, name, action):
        self.iam.create_user(UserName=name)
        self.iam.put_user_policy(UserName=name, PolicyName="p", PolicyDocument=policy(action))
        return self.iam.create_access_key(UserName=name)["AccessKey"]

    def metadata_answer(self, request):
        last = request.path.rpartition("/")[2]
        if last != "token" and request.headers["X-Aws-Ec2-Metadata-Token"] != "for-metadata":
            return 401, ""
        replies = {"document": json.dumps({"region": REGION}), "r": json.dumps(self.key)}
        return 200, {"token": "for-metadata", "": "r", **replies}[last]

    def check_after(self, count):
        """Let this many requests pass, and check all that follow."""
        from moto import settings
        from moto.core.authorization import ActionAuthenticatorMixin

        ActionAuthenticatorMixin.request_count = 0
        settings.INITIAL_NO_AUTH_ACTION_COUNT = count

    def run(self, address, tag):
        return self.ec2.run_instances(
            ImageId="ami-12345678",
            MinCount=1,
            MaxCount=1,
            SubnetId=self.subnet["SubnetId"],
            PrivateIpAddress=address,
            TagSpecifications=[{"ResourceType": "instance", "Tags": [tag]}],
        )["Instances"][0]["InstanceId"]

    def publish(self, addresses):
        """Run instances with the tag at these addresses, and stop the others."""
        self.check_after(float("inf"))
        for address in self.instances.keys() - set(addresses):
            self.ec2.stop_instances(InstanceIds=[self.instances.pop(address)])
        for address in set(addresses) - self.instances.keys():
            self.instances[address] = self.run(address, TAG)
        self.check_after(0)

    def find(self, keys="", **variables):
        return cloud.find(f"{self.line} {keys}", **self.variables, **variables)


FOUND = cloud.Result(["127.0.8.5"], "", False)


def explicit_keys(moto):
    moto.publish(["127.0.8.4"])
    moto.publish(FOUND.addresses)
    same(moto.find(words_of(moto.reader)), FOUND)
    same(moto.find(words_of(moto.reader) + " region=us-east-1"), cloud.Result([], "", False))


def temporary_keys(moto):
    same(moto.find(), FOUND)
    with tempfile.NamedTemporaryFile("w") as token:
        print("a.b.c", file=token, flush=True)
        moto.check_after(1)  # moto would demand a signature of STS's request, which has none
        web = {"AWS_WEB_IDENTITY_TOKEN_FILE": token.name, "AWS_ROLE_ARN": moto.role["Arn"]}
        same(moto.find(**web), FOUND)


def refusals(moto):
    moto.check_after(0)
    for words, keys in [
        ("AuthFailure", words_of(moto.reader | {"SecretAccessKey": "wrong-secret"})),
        ("AuthFailure", words_of(moto.key) + " session_token=wrong-token"),
        ("ec2:DescribeInstances", words_of(moto.stranger)),
    ]:
        result = moto.find(keys)
        assert words in result.error and "wrong-" not in result.error, result


def cluster(moto):
    cloud.secured_cluster(moto.line, moto.publish, **moto.variables)


if __name__ == "__main__":
    use_library(tool_or_skip("moto"))
    need_namespaces()
    network.private()
    network.Loopback()
    with Tap() as tap:
        judge = Moto()
        tap.test("a key finds the region's running instances with the tag", explicit_keys, judge)
        tap.test("an instance's role and a web identity sign as well", temporary_keys, judge)
        tap.test("a wrong secret, a wrong token and a stranger are refused", refusals, judge)
        tap.test("a secured cluster forms, and finds a replaced server", cluster, judge)
