using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.AutoJoin;
using Consul.Fast.Daemon.AutoJoin.Providers;
using Consul.Fast.Net.Tests.Tls;

namespace Consul.Fast.Daemon.Tests.AutoJoin;

public sealed class AwsProviderTests : IDisposable
{
    private const string Api = "POST /";
    private const string Token = "PUT /latest/api/token";
    private const string Roles = "GET /latest/meta-data/iam/security-credentials/";
    private const string Container = "GET /container-credentials";
    private const string Tagged = "provider=aws tag_key=role tag_value=\"consul server\"";
    private const string Regional = $"{Tagged} region=eu-west-1";
    private const string WithKeys = $"{Regional} access_key_id=ENTRY secret_access_key=s3cr3t";

    private const string Instances = """
        <?xml version="1.0" encoding="UTF-8"?>
        <DescribeInstancesResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><!-- a > b -->
          <reservationSet><item><groupSet/><instancesSet>
            <item>
              <networkInterfaceSet>
                <item><privateIpAddress>127.0.9.9</privateIpAddress><ipv6AddressesSet><item><ipv6Address>2001:db8::1</ipv6Address></item></ipv6AddressesSet></item>
                <item><ipv6AddressesSet><item><ipv6Address>2001:db8::2</ipv6Address></item></ipv6AddressesSet></item>
              </networkInterfaceSet>
              <privateIpAddress>127.0.0.2</privateIpAddress><ipAddress><![CDATA[127.0.1.2]]></ipAddress>
            </item>
            <item><privateIpAddress>127.0.0.3</privateIpAddress></item>
          </instancesSet></item></reservationSet>
        </DescribeInstancesResponse>
        """;

    private readonly MockCloud _cloud = new();
    private readonly CloudFixture _fixture;

    public AwsProviderTests()
    {
        _fixture = new CloudFixture(_cloud.Url);
        _cloud.On(Api, Instances);
        _cloud.On(Token, "imds-session");
        _cloud.On(Roles, "consul-role\n");
        _cloud.On($"{Roles}consul-role", Credentials("INSTANCE"));
        _cloud.On(Container, Credentials("CONTAINER"));
    }

    /// <summary>The <c>Credential</c> part of the last API request's signature.</summary>
    private string[] Scope => _cloud.Received(Api)[^1].Headers["Authorization"]!.Split('=', ',')[1].Split('/');

    public void Dispose()
    {
        _fixture.Dispose();
        _cloud.Dispose();
    }

    /// <summary>The expected signature comes from botocore.</summary>
    [Fact]
    public async Task CA_bundle_replaces_the_CAs_of_the_system()
    {
        using var ca = new TestCa();
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        using var secured = new MockCloud(ca.Issue("ec2", [], more: [names.Build()]));
        secured.On(Api, Instances);
        string entry = $"{WithKeys} endpoint={secured.Url}";
        Assert.Contains("unknown authority", await _fixture.FailAsync(entry), StringComparison.Ordinal);

        _fixture.Variables["AWS_CA_BUNDLE"] = _fixture.WriteFile("bundle.pem", "");
        Assert.Equal("discover-aws: AWS_CA_BUNDLE contains no certificate", await _fixture.FailAsync(entry));
        _fixture.WriteFile("bundle.pem", ca.Pem);
        Assert.Equal(["127.0.0.2", "127.0.0.3"], await _fixture.DiscoverAsync(entry));
    }

    [Fact]
    public void Signature_matches_the_reference()
    {
        CloudRequest request = new AwsSigner(new AwsKeys("ID", "secret", ""), "us-east-1", "ec2").Sign(
            new CloudRequest("test", "http://127.0.0.1:5000/").WithForm(("Action", "DescribeInstances"), ("Version", "2016-11-15")),
            new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        Assert.Equal(
            "AWS4-HMAC-SHA256 Credential=ID/20260101/us-east-1/ec2/aws4_request, SignedHeaders=content-type;host;x-amz-date, "
            + "Signature=a9cd77ada59599f67ce572aae8e73af161705415d6223b9de3318ee8655457f2",
            request.Headers[^1].Value);
    }

    [Theory]
    [InlineData("private_v4", "127.0.0.2 127.0.0.3")]
    [InlineData("unknown", "127.0.0.2 127.0.0.3")]
    [InlineData("public_v4", "127.0.1.2")]
    [InlineData("public_v6", "[2001:db8::1] [2001:db8::2]")]
    public async Task Address_type_selects_the_addresses(string type, string addresses)
    {
        Assert.Equal(addresses.Split(' '), await _fixture.DiscoverAsync($"{WithKeys} addr_type={type}"));
        Assert.Equal(
            "Action=DescribeInstances&Version=2016-11-15&Filter.1.Name=tag%3Arole&Filter.1.Value.1=consul+server"
            + "&Filter.2.Name=instance-state-name&Filter.2.Value.1=running&MaxResults=1000",
            Assert.Single(_cloud.Requests).Body);
    }

    [Fact]
    public async Task Instances_are_read_from_all_pages_of_the_endpoint()
    {
        _cloud.On("POST /prefix/", static request => request.Form["NextToken"] == "a&b+=" ? Instances : "<R><nextToken>a&amp;b+=</nextToken></R>");
        Assert.Equal(["127.0.0.2", "127.0.0.3"], await _fixture.DiscoverAsync($"{WithKeys} endpoint={_cloud.Url}/prefix"));
        Assert.Empty(_cloud.Received(Api));
    }

    [Theory]
    [InlineData(403, "<Response><Errors><Error><Code>UnauthorizedOperation</Code><Message>s3cr3t</Message></Error></Errors></Response>", "HTTP 403 UnauthorizedOperation")]
    [InlineData(200, "<R><reservationSet>", "the response is not XML")]
    [InlineData(200, "<R><a></b></R>", "the response is not XML")]
    [InlineData(200, "<!DOCTYPE R><R/>", "the response is not XML")]
    public async Task Bad_response_is_an_error(int status, string body, string error)
    {
        _cloud.On(Api, new MockResponse(status, body));
        Assert.EndsWith(error, await _fixture.FailAsync(WithKeys), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("provider=aws region=r", "tag_key is required")]
    [InlineData($"{Regional} service=eks", "service must be ec2 or ecs")]
    [InlineData($"{Tagged} region=host.test/", "the region is not valid")]
    public async Task Invalid_settings_send_no_request(string entry, string error)
    {
        Assert.StartsWith($"discover-aws: {error}", await _fixture.FailAsync(entry), StringComparison.Ordinal);
        Assert.Equal(0, _fixture.Connections);
    }

    [Fact]
    public async Task Region_sources_have_an_order()
    {
        const string Entry = $"{Tagged} access_key_id=a secret_access_key=b";
        _cloud.On("GET /container/task", """{"TaskARN":"arn:aws:ecs:task-1:123:task/c/1"}""");
        _cloud.On("GET /latest/dynamic/instance-identity/document", """{"region":"instance-1"}""");
        _fixture.Variables["AWS_REGION"] = "variable-1";
        await AssertRegionAsync($"{Entry} region=entry-1", "entry-1");
        await AssertRegionAsync(Entry, "variable-1");
        _fixture.Variables.Remove("AWS_REGION");
        await AssertRegionAsync(Entry, "task-1");
        _fixture.Variables.Remove("ECS_CONTAINER_METADATA_URI_V4");
        await AssertRegionAsync(Entry, "instance-1");

        async Task AssertRegionAsync(string entry, string region)
        {
            await _fixture.DiscoverAsync(entry);
            Assert.Equal(region, Scope[2]);
        }
    }

    [Fact]
    public async Task Credential_sources_have_an_order()
    {
        Dictionary<string, string> variables = _fixture.Variables;
        (variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"], variables["AWS_SESSION_TOKEN"]) = ("VARIABLE", "s", "session");
        (variables["AWS_WEB_IDENTITY_TOKEN_FILE"], variables["AWS_ROLE_ARN"]) = (_fixture.WriteFile("web-token", "jwt\n"), "arn:role");
        variables["AWS_ENDPOINT_URL_STS"] = $"{_cloud.Url}/sts";
        variables["AWS_CONTAINER_AUTHORIZATION_TOKEN"] = "from-variable";
        variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = _fixture.WriteFile("container-token", "from-file\n");
        _cloud.On("POST /sts/", """
            <R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>WEB</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
            <SessionToken>web-session</SessionToken></Credentials></AssumeRoleWithWebIdentityResult></R>
            """);
        string profiles = _fixture.WriteFile(
            ".aws/credentials", "[default]\r\naws_access_key_id = DEFAULT\r\naws_secret_access_key = s\r\n# c\n[other]\naws_access_key_id=OTHER\naws_secret_access_key=s=\n");

        await AssertKeyAsync($"{WithKeys} session_token=t", "ENTRY", "t");
        await AssertKeyAsync(Regional, "VARIABLE", "session");
        foreach (string name in (string[])["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"]) variables.Remove(name);
        await AssertKeyAsync(Regional, "WEB", "web-session");
        MockRequest sts = Assert.Single(_cloud.Received("POST /sts/"));
        Assert.Equal("Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Arole&RoleSessionName=consul&WebIdentityToken=jwt", sts.Body);
        Assert.Null(sts.Headers["Authorization"]);
        variables.Remove("AWS_WEB_IDENTITY_TOKEN_FILE");
        variables.Remove("AWS_ROLE_ARN");
        variables["AWS_PROFILE"] = "other";
        await AssertKeyAsync(Regional, "OTHER", null);
        variables.Remove("AWS_PROFILE");
        await AssertKeyAsync(Regional, "DEFAULT", null);
        File.Delete(profiles);
        await AssertKeyAsync(Regional, "CONTAINER", "temporary");
        Assert.Equal("from-file", Assert.Single(_cloud.Received(Container)).Headers["Authorization"]);
        variables.Remove("AWS_CONTAINER_CREDENTIALS_FULL_URI");
        await AssertKeyAsync(Regional, "INSTANCE", "temporary");
        Assert.Equal("21600", Assert.Single(_cloud.Received(Token)).Headers["X-aws-ec2-metadata-token-ttl-seconds"]);
        Assert.Equal("imds-session", Assert.Single(_cloud.Received($"{Roles}consul-role")).Headers["X-aws-ec2-metadata-token"]);
        variables["AWS_EC2_METADATA_DISABLED"] = "true";
        Assert.Contains("no credentials are configured", await _fixture.FailAsync(Regional), StringComparison.Ordinal);

        async Task AssertKeyAsync(string entry, string id, string? session)
        {
            await _fixture.DiscoverAsync(entry);
            Assert.Equal((id, session), (Scope[0], _cloud.Received(Api)[^1].Headers["X-Amz-Security-Token"]));
        }
    }

    [Theory]
    [InlineData(403)]
    [InlineData(404)]
    [InlineData(405)]
    public async Task Instance_metadata_works_without_a_session_token(int status)
    {
        _fixture.Variables.Remove("AWS_CONTAINER_CREDENTIALS_FULL_URI");
        _cloud.On(Token, new MockResponse(status, ""));
        await _fixture.DiscoverAsync(Regional);
        Assert.Equal("INSTANCE", Scope[0]);
        Assert.Null(Assert.Single(_cloud.Received(Roles)).Headers["X-aws-ec2-metadata-token"]);
    }

    [Fact]
    public async Task Instance_metadata_works_if_the_session_token_request_times_out()
    {
        var time = new FakeTimeProvider();
        _fixture.Environment = _fixture.Environment with { Time = time, Ec2MetadataTimeout = TimeSpan.FromSeconds(2) };
        _fixture.Variables.Remove("AWS_CONTAINER_CREDENTIALS_FULL_URI");
        _cloud.On(Token, _ =>
        {
            time.Advance(TimeSpan.FromSeconds(2));
            return MockResponse.Silence;
        });
        await _fixture.DiscoverAsync(Regional);
        Assert.Equal("INSTANCE", Scope[0]);
    }

    [Fact]
    public async Task Credentials_are_cached_until_five_minutes_before_expiry_or_a_denial()
    {
        var time = new FakeTimeProvider(new DateTimeOffset(2030, 1, 1, 11, 54, 0, TimeSpan.Zero));
        _fixture.Environment = _fixture.Environment with { Time = time };
        await _fixture.DiscoverAsync(Regional);
        _cloud.On(Api, new MockResponse(403, ""));
        await _fixture.FailAsync(Regional);
        Assert.Single(_cloud.Received(Container));
        _cloud.On(Api, Instances);
        await _fixture.DiscoverAsync(Regional);
        Assert.Equal(2, _cloud.Received(Container).Length);
        time.Advance(TimeSpan.FromMinutes(1));
        await _fixture.DiscoverAsync(Regional);
        Assert.Equal(3, _cloud.Received(Container).Length);
    }

    [Fact]
    public async Task Tasks_are_found_in_all_clusters_and_described_in_batches()
    {
        List<int> batches = [];
        _cloud.On(Api, request =>
        {
            JsonNode body = JsonNode.Parse(request.Body)!;
            return (request.Headers["X-Amz-Target"]!.Split('.')[1], (string?)body["nextToken"], (string?)body["cluster"]) switch
            {
                ("ListClusters", null, _) => """{"clusterArns":["empty"],"nextToken":"more"}""",
                ("ListClusters", "more", _) => """{"clusterArns":["full"],"nextToken":null}""",
                ("ListTasks", _, "full") => $$"""{"taskArns":[{{string.Join(',', Enumerable.Range(1, 101).Select(static n => $"\"{n}\""))}}]}""",
                ("DescribeTasks", _, "full") => Describe(body["tasks"]!.AsArray()),
                _ => "{}",
            };
        });
        Assert.Equal(["127.0.0.1", "127.0.0.101"], await _fixture.DiscoverAsync($"{WithKeys} service=ecs"));
        Assert.Equal([100, 1], batches);
        Assert.Equal("ecs", Scope[3]);
        Assert.Equal("""{"cluster":"full","tasks":["101"],"include":["TAGS"]}""", _cloud.Requests.Last().Body);

        _cloud.Requests.Clear();
        Assert.Empty(await _fixture.DiscoverAsync($"{WithKeys} service=ecs ecs_cluster=empty ecs_family=f"));
        Assert.Equal("""{"cluster":"empty","desiredStatus":"RUNNING","family":"f"}""", Assert.Single(_cloud.Requests).Body);

        string Describe(JsonArray tasks)
        {
            batches.Add(tasks.Count);
            return $$"""{"tasks":[{{string.Join(',', tasks.Select(static task => EcsTask(int.Parse((string)task!))))}}]}""";
        }
    }

    /// <summary>Tasks 1, 2 and 101 have the tag, but task 2 is stopping.</summary>
    private static string EcsTask(int number) => $$"""
        {"desiredStatus":"{{(number == 2 ? "STOPPED" : "RUNNING")}}","tags":[{"key":"role","value":"{{(number is 1 or 2 or 101 ? "consul server" : "web")}}"}],
         "attachments":[{"details":[]},{"details":[{"name":"subnetId","value":"s"},{"name":"privateIPv4Address","value":"127.0.0.{{number}}"}]}]}
        """;

    private static string Credentials(string id) =>
        $$"""{"AccessKeyId":"{{id}}","SecretAccessKey":"s","Token":"temporary","Expiration":"2030-01-01T12:00:00Z"}""";
}
