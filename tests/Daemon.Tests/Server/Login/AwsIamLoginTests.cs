using System.Text.Json;
using Consul.Fast.Daemon.Cli.Login;
using Consul.Fast.Daemon.Login.Aws;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.AutoJoin;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Login;

/// <summary>Runs <c>login</c> against a server with an <c>aws-iam</c> auth method. Every AWS endpoint is a mock on loopback.</summary>
public sealed class AwsIamLoginTests : IDisposable
{
    private const string ServiceTag = "consul.hashicorp.com.service-name";
    private const string GatewayTag = "consul.hashicorp.com.gateway-kind";
    private const string Automatic = "-aws-auto-bearer-token";

    private readonly MockAws _aws = new();
    private readonly CloudFixture _cloud;

    public AwsIamLoginTests() => _cloud = new CloudFixture(_aws.Sts.Url);

    private string Sink => Path.Combine(_cloud.Home, "token");

    public void Dispose()
    {
        _cloud.Dispose();
        _aws.Dispose();
    }

    /// <summary>The auth method and the binding rules are those that the controller of consul-ecs creates.</summary>
    [Fact]
    public async Task Task_role_is_bound_by_its_tags()
    {
        await using VersionedAclServer acl = await VersionedAclServer.StartAsync();
        await acl.CallAsync("PUT", "acl/auth-method", $$"""
            {'Name':'ecs','Type':'aws-iam','Config':{'BoundIAMPrincipalARNs':['arn:aws:iam::123456789012:role/ecs/*'],
             'EnableIAMEntityDetails':true,'IAMEntityTags':['{{GatewayTag}}','{{ServiceTag}}'],'MaxRetries':1,
             'ServerIDHeaderValue':'dc1','STSEndpoint':'{{_aws.Sts.Url}}','IAMEndpoint':'{{_aws.Iam.Url}}'} }
            """);
        await acl.CallAsync("PUT", "acl/binding-rule", $"{{'AuthMethod':'ecs','BindType':'service','BindName':'${{entity_tags.{ServiceTag}}}'}}");
        foreach (string kind in (string[])["api-gateway", "mesh-gateway"])
        {
            await acl.CallAsync("PUT", "acl/role", $"{{'Name':'{kind}'}}");
            await acl.CallAsync("PUT", "acl/binding-rule", $$"""
                {'AuthMethod':'ecs','BindType':'role','BindName':'{{kind}}','Selector':'entity_tags[\'{{GatewayTag}}\'] == \'{{kind}}\''}
                """);
        }

        _aws.Iam.On(MockAws.Root, MockAws.DescribeEntity("Role", MockAws.RoleArn, (ServiceTag, "edge"), (GatewayTag, "mesh-gateway")));
        _aws.Sts.On("GET /container-credentials", """{"AccessKeyId":"TASK","SecretAccessKey":"task-secret","Token":"session"}""");
        _cloud.WriteFile(".aws/config", "[default]\nregion = eu-west-1");
        _cloud.Variables["CONSUL_HTTP_ADDR"] = acl.Server.Http.Client.BaseAddress!.Authority;
        CliRun run = await LogInAsync("-type=aws-iam", Automatic, "-aws-include-entity", "-aws-server-id-header-value=dc1");
        Assert.Equal((0, ""), (run.Exit, run.Error));

        JsonElement token = await acl.CallAsync("GET", "acl/token/self", token: await File.ReadAllTextAsync(Sink));
        Assert.Equal("edge", Assert.Single(token.GetProperty("ServiceIdentities").EnumerateArray()).GetProperty("ServiceName").GetString());
        Assert.Equal("mesh-gateway", Assert.Single(token.GetProperty("Roles").EnumerateArray()).GetProperty("Name").GetString());
        Assert.Matches("Credential=TASK/[0-9]+/eu-west-1/sts/", _aws.Sts.Received(MockAws.Root)[^1].Headers["Authorization"]);
        MockRequest entity = Assert.Single(_aws.Iam.Requests);
        Assert.Matches("Credential=TASK/[0-9]+/us-east-1/iam/", entity.Headers["Authorization"]);
        Assert.Equal(("web-task", "session"), (entity.Form["RoleName"], entity.Headers["X-Amz-Security-Token"]));

        File.Delete(Sink);
        _aws.Sts.On(MockAws.Root, new MockResponse(403, "<ErrorResponse><Error><Code>ExpiredToken</Code></Error></ErrorResponse>"));
        run = await LogInAsync(Automatic, "-aws-include-entity");
        Assert.Equal((1, $"Error with aws-iam auth method: GetCallerIdentity at {_aws.Sts.Url}: HTTP 403 ExpiredToken\n"), (run.Exit, run.Error));
        Assert.False(File.Exists(Sink));
    }

    /// <summary>The entity request is only signed, not sent.</summary>
    [Theory]
    [InlineData("aws", "https://iam.amazonaws.com/", "us-east-1")]
    [InlineData("aws-us-gov", "https://iam.us-gov.amazonaws.com/", "us-gov-west-1")]
    [InlineData("aws-cn", "https://iam.cn-north-1.amazonaws.com.cn/", "cn-north-1")]
    public async Task Entity_request_is_signed_for_the_partition(string partition, string url, string region)
    {
        _cloud.Variables.Remove("AWS_ENDPOINT_URL");
        _aws.Sts.On(MockAws.Root, MockAws.DescribeCaller($"arn:{partition}:iam::123456789012:user/team/a=b"));
        var login = new AwsLogin { IncludesEntity = true, Region = "eu-west-1", StsEndpoint = _aws.Sts.Url, Keys = new("A", "secret", "") };
        SignedAwsRequest caller = AwsBearerToken.Decode(await login.CreateTokenAsync(_cloud.Environment, CancellationToken.None)).Value;
        SignedAwsRequest entity = AwsBearerToken.DecodeEntityRequest(caller).Value;
        Assert.Equal((url, "Action=GetUser&UserName=a%3Db&Version=2010-05-08"), (entity.Url, entity.Body));
        Assert.Contains($"/{region}/iam/", Assert.Single(entity.GetValues("Authorization")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Missing '-aws-auto-bearer-token' flag", "-aws-include-entity")]
    [InlineData("Missing '-aws-auto-bearer-token' flag", "-aws-region=us-east-1")]
    [InlineData("Missing '-aws-secret-access-key' flag", Automatic, "-aws-access-key-id=a")]
    [InlineData("Missing '-aws-access-key-id' flag", Automatic, "-aws-secret-access-key=a")]
    [InlineData("Missing '-aws-access-key-id' and '-aws-secret-access-key' flags", Automatic, "-aws-session-token=a")]
    [InlineData("Cannot use '-bearer-token-file' flag with '-aws-auto-bearer-token'", Automatic, "-bearer-token-file=a")]
    [InlineData("AWS region not found", Automatic)]
    [InlineData("the region is not valid", Automatic, "-aws-region=a.b")]
    [InlineData("-aws-sts-endpoint is not a valid URL", Automatic, "-aws-region=us-east-1", "-aws-sts-endpoint=a")]
    public async Task Invalid_flags_are_rejected(string error, params string[] flags)
    {
        _cloud.Variables["CONSUL_HTTP_ADDR"] = _aws.Sts.Url;
        CliRun run = await LogInAsync(flags);
        Assert.Equal(1, run.Exit);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.Empty(_aws.Sts.Requests);
    }

    [Theory]
    [InlineData("jwt", 0, null)]
    [InlineData("aws-iam", 1, "1.12.0")]
    public void Type_needs_servers_that_know_it(string type, int level, string? consulVersion)
    {
        var encoded = new LevelBuffer();
        AclAuthMethodCodec.Write(new(encoded), new AclAuthMethod { Name = "m", Type = type });
        Assert.Equal((level, consulVersion), (encoded.Required.Level, ConsulVersionTable.Find(encoded.Required)?.ToString()));
    }

    private Task<CliRun> LogInAsync(params string[] flags) =>
        CliRun.Create(["login", "-method=ecs", $"-token-sink-file={Sink}", .. flags], _cloud.Variables);
}
