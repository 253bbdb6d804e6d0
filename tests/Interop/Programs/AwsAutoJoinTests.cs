using System.Net.Security;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Consul.Fast.Daemon.Tests.AutoJoin;
using Consul.Fast.EndToEnd.Tests;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Runs cloud auto-join and the <c>aws-iam</c> auth method against moto, which simulates AWS.</summary>
[Trait("Suite", "Release")]
public sealed class AwsAutoJoinTests : IDisposable
{
    private const string Entry = "provider=aws region=us-east-1 tag_key=role tag_value=\"consul server\"";
    private const string Server = "127.0.0.10";

    private readonly AutoJoinLab _lab = new("http://127.0.0.1:5000", new SslClientAuthenticationOptions());

    private CloudFixture Fixture => _lab.Fixture;

    public void Dispose() => _lab.Dispose();

    /// <summary>One test, because moto takes several seconds to start and to load its EC2 data.</summary>
    [PeerFact(PeerProgram.Moto)]
    public async Task Instances_and_tasks_are_discovered_and_agents_join_and_logins_succeed()
    {
        await _lab.StartNetworkAsync();
        _lab.StartProgram(PeerProgram.Moto, "-H", "127.0.0.1", "-p", "5000");
        string vpc = "";
        await _lab.WaitAsync(async () => (vpc = Find(await CallAsync("ec2", "CreateVpc&CidrBlock=127.0.0.0/16"), "vpcId")).Length > 0, "moto");
        await CallAsync("ec2", $"ModifyVpcAttribute&VpcId={vpc}&EnableDnsHostnames.Value=true");
        string subnet = Find(await CallAsync("ec2", $"CreateSubnet&VpcId={vpc}&CidrBlock=127.0.0.0/24"), "subnetId");
        await RunInstanceAsync(subnet, Server, "consul+server");
        await RunInstanceAsync(subnet, "127.0.0.11", "web");
        await CallAsync("ec2", $"StopInstances&InstanceId.1={await RunInstanceAsync(subnet, "127.0.0.12", "consul+server")}");
        string task = await RunTasksAsync(vpc, subnet);

        Fixture.Variables.Remove("AWS_CONTAINER_CREDENTIALS_FULL_URI");
        Assert.Equal([Server], await Fixture.DiscoverAsync(Entry));
        Fixture.WriteFile(".aws/config", "[default]\nrole_arn = arn:aws:iam::123456789012:role/join\ncredential_source = Ec2InstanceMetadata");
        Assert.Equal([Server], await Fixture.DiscoverAsync(Entry));
        Fixture.Variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = Fixture.WriteFile("token", "web-identity-token");
        Fixture.Variables["AWS_ROLE_ARN"] = "arn:aws:iam::123456789012:role/consul";
        Assert.Equal([Server], await Fixture.DiscoverAsync(Entry));

        var login = new AwsLoginScenario(_lab, CallAsync);
        await login.PrepareAsync();
        string keys = await RequireSignaturesAsync();
        Assert.Equal([task], await Fixture.DiscoverAsync($"{Entry} {keys} service=ecs"));
        Assert.Equal([task], await Fixture.DiscoverAsync($"{Entry} {keys} service=ecs ecs_cluster=c1 ecs_family=consul"));
        Assert.Matches("HTTP 40[13] (AuthFailure|SignatureDoesNotMatch)$", await Fixture.FailAsync($"{Entry} {keys[..^1]}wrong\""));
        await JoinAsync($"{Entry} {keys}", secret: keys.Split('"')[1]);
        await login.RunAsync();
    }

    /// <summary>Clients without a certificate find the server through <c>auto_encrypt</c> and <c>auto_config</c>.</summary>
    private async Task JoinAsync(string entry, string secret)
    {
        using var cluster = new ClosedCluster();
        await File.WriteAllTextAsync(cluster.IntroFile("configured"), cluster.Issuer.GetToken("configured"));
        _lab.StartAgent("server", Server, "-server", "-bootstrap", cluster.ServerFlag, "-hcl=auto_encrypt { allow_tls = true }");
        RunningProgram encrypted = _lab.StartAgent(
            "encrypted", "127.0.0.20", cluster.TrustFlag, $"-retry-join={entry}", $"-encrypt={ClosedCluster.GossipKey}",
            $$"""-hcl=auto_encrypt { tls = true } acl { enabled = true tokens { agent = "{{SecuredCluster.ManagementToken}}" } }""");
        RunningProgram configured = _lab.StartAgent("configured", "127.0.0.21", cluster.TrustFlag, $$"""
            -hcl=auto_config {
              enabled = true
              intro_token_file = "{{cluster.IntroFile("configured")}}"
              server_addresses = ["{{entry.Replace("\"", "\\\"", StringComparison.Ordinal)}}"]
            }
            """);
        await _lab.WaitForMembersAsync(Server, ClosedCluster.Manager, "configured encrypted server");
        Assert.Contains($"Discovered servers: cluster=auto-config servers={Server}", configured.Log, StringComparison.Ordinal);
        Assert.Contains($"Discovered servers: cluster=auto-encrypt servers={Server}", encrypted.Log, StringComparison.Ordinal);
        Assert.Contains($"Discovered servers: cluster=LAN servers={Server}", encrypted.Log, StringComparison.Ordinal);
        Assert.DoesNotContain(secret, configured.Log + encrypted.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("invalid config key", configured.Log, StringComparison.Ordinal);
    }

    private async Task<string> RunInstanceAsync(string subnet, string address, string role) => Find(
        await CallAsync("ec2", $"RunInstances&ImageId=ami-12c6146b&MinCount=1&MaxCount=1&SubnetId={subnet}&PrivateIpAddress={address}"
            + $"&TagSpecification.1.ResourceType=instance&TagSpecification.1.Tag.1.Key=role&TagSpecification.1.Tag.1.Value={role}"),
        "instanceId");

    /// <summary>Returns the address of the tagged task. Moto chooses an address outside loopback, so no agent may join it.</summary>
    private async Task<string> RunTasksAsync(string vpc, string subnet)
    {
        string group = Find(await CallAsync("ec2", $"CreateSecurityGroup&GroupName=g&GroupDescription=g&VpcId={vpc}"), "groupId");
        await CallEcsAsync("CreateCluster", """{"clusterName":"c1"}""");
        await CallEcsAsync("RegisterTaskDefinition", """
            {"family":"consul","networkMode":"awsvpc","containerDefinitions":[{"name":"consul","image":"consul","memory":64}]}
            """);
        await RunTaskAsync("web");
        JsonNode task = (await RunTaskAsync("consul server"))["tasks"]![0]!;
        return $"{task["attachments"]![0]!["details"]!.AsArray().Single(static detail => $"{detail!["name"]}" == "privateIPv4Address")!["value"]}";

        Task<JsonNode> RunTaskAsync(string role) => CallEcsAsync("RunTask", $$"""
            {"cluster":"c1","taskDefinition":"consul","launchType":"FARGATE","tags":[{"key":"role","value":"{{role}}"}],
             "networkConfiguration":{"awsvpcConfiguration":{"subnets":["{{subnet}}"],"securityGroups":["{{group}}"]} } }
            """);
    }

    /// <summary>Makes moto verify signatures, and returns the settings of a user who has only the documented permissions.</summary>
    private async Task<string> RequireSignaturesAsync()
    {
        const string Policy = """
            {"Version":"2012-10-17","Statement":[{"Effect":"Allow","Resource":"*",
             "Action":["ec2:DescribeInstances","ecs:ListClusters","ecs:ListTasks","ecs:DescribeTasks"]}]}
            """;
        await CallAsync("iam", "CreateUser&UserName=consul");
        await CallAsync("iam", $"PutUserPolicy&UserName=consul&PolicyName=join&PolicyDocument={Uri.EscapeDataString(Policy)}");
        XDocument key = await CallAsync("iam", "CreateAccessKey&UserName=consul");
        await _lab.SendAsync(HttpMethod.Post, "/moto-api/reset-auth", "text/plain", "0");
        return $"access_key_id={Find(key, "AccessKeyId")} secret_access_key=\"{Find(key, "SecretAccessKey")}\"";
    }

    private async Task<XDocument> CallAsync(string service, string action) => XDocument.Parse(await _lab.SendAsync(
        HttpMethod.Post, "/", "application/x-www-form-urlencoded",
        $"Action={action}&Version={service switch { "iam" => "2010-05-08", "sts" => "2011-06-15", _ => "2016-11-15" }}",
        SelectService(service)));

    private async Task<JsonNode> CallEcsAsync(string operation, string body) => JsonNode.Parse(await _lab.SendAsync(
        HttpMethod.Post, "/", "application/x-amz-json-1.1", body, SelectService("ecs"),
        ("X-Amz-Target", $"AmazonEC2ContainerServiceV20141113.{operation}")))!;

    /// <summary>Moto takes the service from the signature's scope, even while it does not verify signatures.</summary>
    private static (string, string) SelectService(string service) =>
        ("Authorization", $"AWS4-HMAC-SHA256 Credential=setup/20260101/us-east-1/{service}/aws4_request, SignedHeaders=host, Signature=0");

    private static string Find(XDocument document, string name) =>
        document.Descendants().First(element => element.Name.LocalName == name).Value;
}
