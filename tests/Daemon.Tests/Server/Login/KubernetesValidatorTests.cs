using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Login;

/// <summary>Tests <c>kubernetes</c> auth methods against a mock Kubernetes API server.</summary>
public sealed class KubernetesValidatorTests : IAsyncLifetime
{
    private readonly string _ca = Certificate();
    private readonly Accounts _accounts = new();
    private Provider _api = null!;

    public async ValueTask InitializeAsync() => _api = await Provider.StartAsync(_accounts.Map);

    public async ValueTask DisposeAsync() => await _api.DisposeAsync();

    [Theory]
    [InlineData("", "CA", "JWT", "Config.Host is required")]
    [InlineData("h", "", "JWT", "Config.CACert is required")]
    [InlineData("h", "x", "JWT", "error parsing kubernetes ca cert: data does not contain any valid RSA or ECDSA certificates")]
    [InlineData("h", "CA", "", "Config.ServiceAccountJWT is required")]
    [InlineData("h", "CA", "x", "Config.ServiceAccountJWT is not a valid JWT: square/go-jose: compact JWS format must have three parts")]
    public async Task Invalid_settings_are_rejected(string host, string ca, string token, string error) => Assert.Equal(
        error, (await CreateAsync(host, ca == "CA" ? _ca : ca, token == "JWT" ? _api.Sign("{}") : token)).Error);

    [Theory]
    [InlineData("""{"ok":false}""", "lookup failed: service account jwt not valid")]
    [InlineData("""{"err":"boom"}""", "lookup failed: boom")]
    [InlineData("""{"sub":"joe"}""", "lookup failed: unexpected username format")]
    [InlineData("""{"sub":"system:node:a:b"}""", "lookup failed: username returned is not a service account")]
    [InlineData("""{"sub":"system:serviceaccount:default:gone"}""", "annotation lookup failed: serviceaccounts \"gone\" not found")]
    public async Task Invalid_tokens_are_rejected(string claims, string error) =>
        Assert.Equal(error, (await (await MethodAsync()).CheckAsync(_api.Sign(claims))).Error);

    [Fact]
    public async Task Malformed_tokens_are_rejected() => Assert.Equal(
        "failed to parse and validate JWT: square/go-jose: compact JWS format must have three parts", (await (await MethodAsync()).CheckAsync("x")).Error);

    [Theory]
    [InlineData("web", "web")]
    [InlineData("ann", "renamed")]
    public async Task Service_account_name_comes_from_the_API_server(string account, string name)
    {
        RpcResult<LoginIdentity> identity = await (await MethodAsync()).CheckAsync(_api.Sign($$"""{"sub":"system:serviceaccount:default:{{account}}"}"""));
        Assert.Null(identity.Error);
        Assert.Equal(
            [$"serviceaccount.name={name}", "serviceaccount.namespace=default", "serviceaccount.uid=u1"],
            identity.Value.Variables.Select(static pair => $"{pair.Key}={pair.Value}"));
        Assert.Equal(2, _accounts.Seen.Count);
        Assert.All(_accounts.Seen, static header => Assert.StartsWith("Bearer ey", header, StringComparison.Ordinal));
    }

    private static string Certificate()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=mock", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow.AddYears(1));
        return certificate.ExportCertificatePem();
    }

    private async Task<ILoginValidator> MethodAsync()
    {
        RpcResult<ILoginValidator> created = await CreateAsync(_api.Url, _ca, _api.Sign("{}"));
        Assert.Null(created.Error);
        return created.Value;
    }

    private static async Task<RpcResult<ILoginValidator>> CreateAsync(string host, string ca, string token) =>
        await new LoginMethods(TimeProvider.System).CreateAsync(new AclAuthMethod
        {
            Name = "k",
            Type = "kubernetes",
            Config = new FreeMap([new("Host", host), new("CACert", ca), new("ServiceAccountJWT", token)]),
        });
}
