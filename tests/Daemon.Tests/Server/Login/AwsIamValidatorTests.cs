using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Login.Aws;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Tests.AutoJoin;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Login;

/// <summary>Tests <c>aws-iam</c> auth methods against mocks. Every URL in a login names a third mock, which must receive nothing.</summary>
public sealed class AwsIamValidatorTests : IDisposable
{
    private const string CallerBody = "Action=GetCallerIdentity&Version=2011-06-15";
    private const string RoleBody = "Action=GetRole&RoleName=web-task&Version=2010-05-08";
    private const string Signature = "AWS4-HMAC-SHA256 Credential=A/20260101/us-east-1/sts/aws4_request, Signature=0, SignedHeaders=";
    private const string Signed = "amz-sdk-request;content-length;content-type;host;x-amz-date;x-consul-iam-serverid";

    private readonly MockAws _aws = new();
    private readonly MockCloud _named = new();
    private readonly FakeTimeProvider _time = new();
    private readonly Dictionary<string, object?> _config;

    public AwsIamValidatorTests() => _config = new()
    {
        ["BoundIAMPrincipalARNs"] = "arn:aws:iam::123456789012:role/ecs/*",
        ["EnableIAMEntityDetails"] = true,
        ["IAMEntityTags"] = new List<object?> { "service", "absent" },
        ["ServerIDHeaderValue"] = "dc1",
        ["STSEndpoint"] = _aws.Sts.Url,
        ["IAMEndpoint"] = _aws.Iam.Url,
    };

    public void Dispose()
    {
        _aws.Dispose();
        _named.Dispose();
        Assert.Empty(_named.Requests);
    }

    [Theory]
    [InlineData("BoundIAMPrincipalARNs", null, "BoundIAMPrincipalARNs is required")]
    [InlineData("BoundIAMPrincipalARNs", "*", "invalid principal ARN")]
    [InlineData("BoundIAMPrincipalARNs", "arn:aws:s3:::bucket", "invalid principal ARN")]
    [InlineData("BoundIAMPrincipalARNs", "arn:aws:iam::*:role/a", "only one wildcard")]
    [InlineData("EnableIAMEntityDetails", "false", "must set EnableIAMEntityDetails=true to use wildcards")]
    [InlineData("EnableIAMEntityDetails", "maybe", "cannot parse 'EnableIAMEntityDetails' as bool")]
    [InlineData("MaxRetries", 1.5, "cannot parse 'MaxRetries' as int")]
    [InlineData("STSEndpoint", "127.0.0.1", "STSEndpoint is invalid")]
    [InlineData("IAMEndpoint", "http://127.0.0.1/?a=b", "IAMEndpoint is invalid")]
    [InlineData("Endpoint", "", "invalid keys: Endpoint")]
    public async Task Invalid_settings_are_rejected(string key, object? value, string error)
    {
        _config[key] = value;
        RpcResult<ILoginValidator> created = await new LoginMethods(_time).CreateAsync(new() { Type = "aws-iam", Config = CreateConfig() });
        Assert.Contains(error, created.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_go_to_the_configured_endpoints_as_they_were_signed()
    {
        _aws.Iam.On(MockAws.Root, MockAws.DescribeEntity("Role", MockAws.RoleArn, ("service", "web"), ("service ", "db"), ("other", "x")));
        RpcResult<LoginIdentity> identity = await CheckAsync(CreateToken(With(CreateRequest(CallerBody), "X-Forwarded-Host", "a")));
        Assert.Null(identity.Error);
        Assert.Equal(
            "account_id=123456789012 entity_id=ID1 entity_name=web-task entity_path=/ecs/ entity_tags.absent= entity_tags.service=web",
            string.Join(' ', identity.Value.Variables.Select(static pair => $"{pair.Key}={pair.Value}")));
        MockRequest caller = Assert.Single(_aws.Sts.Requests);
        Assert.Equal(
            (CallerBody, new Uri(_named.Url).Authority, Signature + Signed, RoleBody, null),
            (caller.Body, caller.Headers["Host"], caller.Headers["Authorization"], caller.Headers["X-Consul-IAM-GetEntity-Body"],
                caller.Headers["X-Forwarded-Host"]));
        Assert.Equal(RoleBody, Assert.Single(_aws.Iam.Requests).Body);
    }

    [Theory]
    [InlineData("STSEndpoint", "invalid STS hostname")]
    [InlineData("IAMEndpoint", "invalid IAM hostname")]
    public async Task Login_cannot_supply_an_endpoint(string key, string error)
    {
        _config.Remove(key);
        await AssertNothingIsSentAsync(CreateToken(), error);
    }

    [Theory]
    [InlineData(302)]
    [InlineData(307)]
    public async Task Redirects_are_not_followed(int status)
    {
        var redirect = new MockResponse(status, "", $"Location: {_named.Url}/\r\n");
        _aws.Iam.On(MockAws.Root, redirect);
        Assert.Equal($"GetRole failed: HTTP {status}", (await CheckAsync(CreateToken())).Error);
        _aws.Sts.On(MockAws.Root, redirect);
        Assert.Equal($"GetCallerIdentity failed: HTTP {status}", (await CheckAsync(CreateToken())).Error);
    }

    [Theory]
    [InlineData("x", "it is not a JSON object")]
    [InlineData("{}", "iam_http_request_method must be a string")]
    [InlineData("""{"iam_http_request_method":"POST","iam_request_url":"?"}""", "iam_request_url must be a string in Base64")]
    [InlineData("""{"iam_http_request_method":"POST","iam_request_url":"","iam_request_headers":"eyJhIjoxfQ==","iam_request_body":""}""", "lists of strings")]
    public Task Malformed_tokens_are_rejected(string token, string error) => AssertNothingIsSentAsync(token, error);

    [Fact]
    public async Task Tokens_are_bounded()
    {
        await AssertNothingIsSentAsync(CreateToken(With(CreateRequest(CallerBody), "A", new string('a', 64 << 10))), "longer than");
        await AssertNothingIsSentAsync(CreateToken(With(CreateRequest(CallerBody), "A", [.. Enumerable.Repeat("a", 64)])), "more than 64 headers");
    }

    [Theory]
    [InlineData("Action=AssumeRole", RoleBody)]
    [InlineData("Version=2011-06-15", RoleBody)]
    [InlineData(CallerBody + "&Action=AssumeRole", RoleBody)]
    [InlineData(CallerBody + ";Action=AssumeRole", RoleBody)]
    [InlineData(CallerBody + "&%41ction=AssumeRole", RoleBody)]
    [InlineData(CallerBody, "Action=DeleteRole&RoleName=a")]
    [InlineData(CallerBody, "Action=GetRole&UserName=a")]
    [InlineData(CallerBody, "Action=GetUser&UserName=a&RoleName=a")]
    public Task Other_actions_are_rejected(string caller, string entity) =>
        AssertNothingIsSentAsync(CreateToken(CreateRequest(caller), CreateRequest(entity)), "request must have only Action=");

    [Theory]
    [InlineData("Content-Type", "its Content-Type must be", "application/json")]
    [InlineData("Authorization", "one Authorization header")]
    [InlineData("Authorization", "one Authorization header", Signature + "host", Signature + Signed)]
    [InlineData("Authorization", "one list of signed headers", Signature + "host, SignedHeaders=" + Signed)]
    [InlineData("Authorization", "X-Consul-IAM-ServerID is not signed", Signature + "host")]
    [InlineData("Authorization", "\"upgrade\" is not in AllowedSTSHeaderValues", Signature + Signed + ";upgrade")]
    [InlineData("x-amz-target", "\"x-amz-target\" is not in AllowedSTSHeaderValues", "a")]
    [InlineData("X-Amz-Date", "invalid header field value", "a\r\nB: c")]
    [InlineData("X-Consul-IAM-ServerID", "it needs the header X-Consul-IAM-ServerID")]
    [InlineData("X-Consul-IAM-ServerID", "differs from the auth method's ServerIDHeaderValue", "dc2")]
    public async Task Invalid_headers_are_rejected_in_both_requests(string name, string error, params string[] values)
    {
        await AssertNothingIsSentAsync(CreateToken(caller: With(CreateRequest(CallerBody), name, values)), error);
        await AssertNothingIsSentAsync(CreateToken(entity: With(CreateRequest(RoleBody), name, values)), error);
    }

    [Fact]
    public async Task Other_methods_and_a_missing_entity_request_are_rejected()
    {
        await AssertNothingIsSentAsync(CreateToken(entity: CreateRequest(RoleBody) with { Method = "GET" }), "must be POST");
        await AssertNothingIsSentAsync(EncodeToken(CreateRequest(CallerBody)), "log in with -aws-include-entity");
    }

    [Fact]
    public async Task Allowed_headers_are_sent()
    {
        _config["AllowedSTSHeaderValues"] = "X-Amz-Custom";
        Assert.Null((await CheckAsync(CreateToken(With(CreateRequest(CallerBody), "x-amz-custom", "a")))).Error);
        Assert.Equal("a", Assert.Single(_aws.Sts.Requests).Headers["X-Amz-Custom"]);
    }

    [Theory]
    [InlineData(MockAws.SessionArn, "role/web-task", null)]
    [InlineData("arn:aws:iam::123456789012:user/team/ann", "user/ann", null)]
    [InlineData(MockAws.SessionArn, "role/web", "IAM principal arn:aws:iam::123456789012:role/web-task is not trusted")]
    [InlineData("arn:aws:iam::210987654321:user/ann", "user/ann", "IAM principal arn:aws:iam::210987654321:user/ann is not trusted")]
    [InlineData("arn:aws:sts::1:federated-user/ann", "user/ann", "\"arn:aws:sts::1:federated-user/ann\" is neither an IAM user nor an IAM role")]
    [InlineData("ann", "user/ann", "the STS response has no valid identity")]
    public async Task Without_entity_details_the_ARN_has_no_path(string caller, string bound, string? error)
    {
        (_config["BoundIAMPrincipalARNs"], _config["EnableIAMEntityDetails"]) = ($"arn:aws:iam::123456789012:{bound}", false);
        Assert.Equal("must set EnableIAMEntityDetails=true to use IAMEntityTags", AwsIamSettings.Read(CreateConfig(), out _)!.Check());
        _config.Remove("IAMEntityTags");
        _aws.Sts.On(MockAws.Root, MockAws.DescribeCaller(caller));
        Assert.Equal(error, (await CheckAsync(EncodeToken(CreateRequest(CallerBody)))).Error);
        Assert.Empty(_aws.Iam.Requests);
    }

    [Fact]
    public async Task Entity_must_be_the_caller_and_be_trusted()
    {
        _aws.Iam.On(MockAws.Root, MockAws.DescribeEntity("Role", "arn:aws:iam::123456789012:role/ecs2/web-task"));
        Assert.EndsWith("role/ecs2/web-task is not trusted", (await CheckAsync(CreateToken())).Error, StringComparison.Ordinal);
        _aws.Sts.On(MockAws.Root, MockAws.DescribeCaller(MockAws.SessionArn, "ID2:ID1"));
        Assert.Equal("unique id mismatch in login token", (await CheckAsync(CreateToken())).Error);
    }

    [Theory]
    [InlineData("{\"Subject\":\"IDENTITY\"}")]
    [InlineData("<ErrorResponse>IDENTITY</ErrorResponse>")]
    [InlineData("<GetCallerIdentityResponse><GetCallerIdentityResult/><GetCallerIdentityResult/></GetCallerIdentityResponse>")]
    [InlineData("")]
    public async Task Other_responses_are_no_identity(string body)
    {
        _aws.Sts.On(MockAws.Root, body.Replace("IDENTITY", MockAws.DescribeCaller(MockAws.SessionArn), StringComparison.Ordinal));
        Assert.Equal("GetCallerIdentity failed: the response is not the XML of this action", (await CheckAsync(CreateToken())).Error);
    }

    [Theory]
    [InlineData(503, "Unavailable", 0, 1)]
    [InlineData(400, "Throttling", 2, 3)]
    [InlineData(500, "InternalFailure", 100, 6)]
    [InlineData(403, "SignatureDoesNotMatch", 2, 1)]
    public async Task Only_transient_failures_are_retried(int status, string code, double maxRetries, int requests)
    {
        _config["MaxRetries"] = maxRetries;
        _aws.Sts.On(MockAws.Root, new MockResponse(status, $"<ErrorResponse><Error><Code>{code}</Code><Message>text</Message></Error></ErrorResponse>"));
        Task<RpcResult<LoginIdentity>> login = CheckAsync(CreateToken());
        await Until.True(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(8));
            return login.IsCompleted;
        });
        Assert.Equal(($"GetCallerIdentity failed: HTTP {status} {code}", requests), ((await login).Error, _aws.Sts.Requests.Count));
    }

    private static SignedAwsRequest With(SignedAwsRequest request, string name, params string[] values) => request with
    {
        Headers = [.. request.Headers.Where(header => header.Key != name), .. values.Select(value => KeyValuePair.Create(name, value))],
    };

    private static string EncodeHeaders(SignedAwsRequest request) => JsonSerializer.Serialize(
        request.Headers.GroupBy(static header => header.Key, static header => header.Value).ToDictionary(static group => group.Key, static group => group.ToArray()));

    /// <summary>Independent of the encoder under test. Byte arrays are written in Base64.</summary>
    private static string EncodeToken(SignedAwsRequest request) => JsonSerializer.Serialize(new Dictionary<string, object>
    {
        ["iam_http_request_method"] = request.Method,
        ["iam_request_url"] = Encoding.UTF8.GetBytes(request.Url),
        ["iam_request_headers"] = Encoding.UTF8.GetBytes(EncodeHeaders(request)),
        ["iam_request_body"] = Encoding.UTF8.GetBytes(request.Body),
    });

    /// <summary>Has the headers of AWS's SDK for Go, and their spelling.</summary>
    private SignedAwsRequest CreateRequest(string body) => new(
        "POST", $"{_named.Url}/",
        [
            new("Amz-Sdk-Request", "attempt=1; max=3"), new("Authorization", Signature + Signed),
            new("Content-Type", "application/x-www-form-urlencoded; charset=utf-8"), new("User-Agent", "aws-sdk-go-v2"),
            new("X-Amz-Date", "20260101T000000Z"), new("X-Consul-IAM-ServerID", "dc1"),
        ],
        body);

    private string CreateToken(SignedAwsRequest? caller = null, SignedAwsRequest? entity = null)
    {
        const string Prefix = "X-Consul-Iam-Getentity-";
        (caller, entity) = (caller ?? CreateRequest(CallerBody), entity ?? CreateRequest(RoleBody));
        return EncodeToken(caller with
        {
            Headers =
            [
                .. caller.Headers, new(Prefix + "Method", entity.Method), new(Prefix + "Url", entity.Url),
                new(Prefix + "Headers", EncodeHeaders(entity)), new(Prefix + "Body", entity.Body),
            ],
        });
    }

    private FreeMap CreateConfig() => new(_config);

    private async Task<RpcResult<LoginIdentity>> CheckAsync(string token)
    {
        AwsIamSettings settings = AwsIamSettings.Read(CreateConfig(), out _)!;
        RpcResult<ILoginValidator> created = AwsIamValidator.Create(settings, new ProbeClient(ProxySettings.None), _time);
        Assert.Null(created.Error);
        return await created.Value.CheckAsync(token);
    }

    private async Task AssertNothingIsSentAsync(string token, string error)
    {
        Assert.Contains(error, (await CheckAsync(token)).Error, StringComparison.Ordinal);
        Assert.Empty(_aws.Sts.Requests.Concat(_aws.Iam.Requests));
    }
}
