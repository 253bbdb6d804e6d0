using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Login.Jwt;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Login;

/// <summary>Tests what a <c>jwt</c> auth method rejects, and with which error messages.</summary>
public sealed class JwtValidatorTests : IAsyncLifetime
{
    private const string Mappings =
        """
        "ClaimMappings":{"name":"name","/nested/x":"nx","/list/1":"second","num":"num"},"ListClaimMappings":{"groups":"groups"}
        """;

    private const string Published = """{"JWKSURL":"@URL/keys"}""";
    private const string Discovered = """{"OIDCDiscoveryURL":"@URL"}""";
    private const string NotSigned = "failed to verify id token signature";

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero));
    private Provider _provider = null!;

    private long Now => _time.GetUtcNow().ToUnixTimeSeconds();

    public async ValueTask InitializeAsync() => _provider = await Provider.StartAsync();

    public async ValueTask DisposeAsync() => await _provider.DisposeAsync();

    [Theory]
    [InlineData("""{}""", "exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for type \"jwt\"")]
    [InlineData("""{"JWKSURL":"@URL/keys","OIDCDiscoveryURL":"@URL"}""", "exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for type \"jwt\"")]
    [InlineData("""{"JWTValidationPubKeys":["KEY","x"]}""", "error parsing public key JWTValidationPubKeys[1]: data does not contain any valid RSA, ECDSA, or ED25519 public keys")]
    [InlineData("""{"JWTValidationPubKeys":["KEY"],"JWKSCACert":"x"}""", "'JWKSCACert' should not be set unless 'JWKSURL' is set")]
    [InlineData("""{"JWTValidationPubKeys":["KEY"],"OIDCDiscoveryCACert":"x"}""", "'OIDCDiscoveryCACert' should not be set unless 'OIDCDiscoveryURL' is set")]
    [InlineData("""{"JWKSURL":"@URL/keys","JWKSCACert":"x"}""", "error checking JWKSCACert: could not parse CA PEM value successfully")]
    [InlineData("""{"OIDCDiscoveryURL":"@URL","OIDCDiscoveryCACert":"x"}""", "error checking OIDCDiscoveryCACert: could not parse CA PEM value successfully")]
    [InlineData("""{"JWKSURL":"@URL/none"}""", "error checking JWKSURL: fetching keys oidc: get keys failed: 404 Not Found {}")]
    [InlineData("""{"OIDCDiscoveryURL":"@URL/none"}""", "error checking OIDCDiscoveryURL: 404 Not Found: {}")]
    [InlineData("""{"OIDCDiscoveryURL":"@URL/x"}""", "error checking OIDCDiscoveryURL: oidc: issuer did not match the issuer returned by provider, expected \"@URL/x\" got \"@URL\"")]
    [InlineData("""{"JWTValidationPubKeys":["KEY"],"JWTSupportedAlgs":["HS256"]}""", "Invalid supported algorithm: HS256")]
    [InlineData("""{"JWTValidationPubKeys":["KEY"],"ClaimMappings":{"a":"x","b":"x"}}""", "ClaimMappings contains multiple mappings for key \"x\"")]
    [InlineData("""{"JWTValidationPubKeys":["KEY"],"ListClaimMappings":{"a":"x","b":"x"}}""", "ListClaimMappings contains multiple mappings for key \"x\"")]
    [InlineData("""{"Foo":1,"Bar":2}""", "error decoding config: 1 error(s) decoding:\n\n* '' has invalid keys: Bar, Foo")]
    [InlineData("""{"BoundIssuer":{"a":1}}""", "error decoding config: 1 error(s) decoding:\n\n* 'BoundIssuer' expected type 'string', got unconvertible type 'map[string]interface {}'")]
    [InlineData("""{"ClockSkewLeeway":"x"}""", "error decoding config: 1 error(s) decoding:\n\n* cannot parse 'ClockSkewLeeway' as a duration: \"x\"")]
    public async Task Invalid_settings_are_rejected(string config, string error) => Assert.Equal(Fill(error), (await CreateAsync(config)).Error);

    [Fact]
    public async Task Connection_refused_error_names_the_address()
    {
        // Bind the socket to reserve the port, but do not listen.
        using var unreachable = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        unreachable.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Assert.Equal(
            $"error checking JWKSURL: fetching keys oidc: get keys failed Get \"http://{unreachable.LocalEndPoint}/keys\": "
            + $"dial tcp {unreachable.LocalEndPoint}: connect: connection refused",
            (await CreateAsync($$"""{"JWKSURL":"http://{{unreachable.LocalEndPoint}}/keys"}""")).Error);
    }

    /// <summary>Setting names are case-insensitive, and a single value is accepted for a list.</summary>
    [Fact]
    public async Task Settings_are_decoded_leniently()
    {
        ILoginValidator method = await MethodAsync("""{"jwtvalidationpubkeys":"KEY","BOUNDAUDIENCES":"a","ClockSkewLeeway":"5s"}""");
        Assert.Null((await method.CheckAsync(Sign("""{"aud":"a","exp":<-4>}"""))).Error);
        Assert.Equal(Invalid("validation failed, token is expired (exp)"), (await method.CheckAsync(Sign("""{"aud":"a","exp":<-6>}"""))).Error);
    }

    [Theory]
    [InlineData("""{"iss":"x","aud":"a","exp":<9>}""", "error validating claims: square/go-jose/jwt: validation failed, invalid issuer claim (iss)")]
    [InlineData("""{"iss":"i","exp":<9>}""", "error validating claims: aud claim does not match any bound audience")]
    [InlineData("""{"iss":"i","aud":["b","c"],"exp":<9>}""", "error validating claims: aud claim does not match any bound audience")]
    [InlineData("""{"iss":"i","aud":"a"}""", "no issue time, notbefore, or expiration time encoded in token")]
    [InlineData("""{"iss":"i","aud":"a","exp":<-61>}""", "error validating claims: square/go-jose/jwt: validation failed, token is expired (exp)")]
    [InlineData("""{"iss":"i","aud":"a","iat":<-211>}""", "error validating claims: square/go-jose/jwt: validation failed, token is expired (exp)")]
    [InlineData("""{"iss":"i","aud":"a","exp":<900>,"nbf":<61>}""", "error validating claims: square/go-jose/jwt: validation failed, token not valid yet (nbf)")]
    [InlineData("""{"iss":"i","aud":"a","exp":<211>}""", "error validating claims: square/go-jose/jwt: validation failed, token not valid yet (nbf)")]
    [InlineData("""{"iss":"i","aud":"a","exp":<900>,"nbf":<0>,"iat":<61>}""", "error validating claims: square/go-jose/jwt: validation field, token issued in the future (iat)")]
    [InlineData("""{"iss":"i","aud":"a","exp":"soon"}""", "failed to unmarshal claims: square/go-jose/jwt: expected number value to unmarshal NumericDate")]
    [InlineData("""{"iss":"i","aud":7,"exp":<9>}""", "failed to unmarshal claims: square/go-jose/jwt: expected string or array value to unmarshal to Audience")]
    [InlineData("""["iss"]""", "failed to unmarshal claims: square/go-jose/jwt: expected claims to be value convertible into JSON object")]
    [InlineData("""{"iss":"i","aud":"a","exp":<9>,"name":{"a":1}}""", "error converting claim 'name' to string from unknown type map[string]interface {}")]
    [InlineData("""{"iss":"i","aud":"a","exp":<9>,"name":["a"]}""", "error converting claim 'name' to string from unknown type []interface {}")]
    [InlineData("""{"iss":"i","aud":"a","exp":<9>,"groups":[{"a":1,"b":["x",2.5,null]}]}""", "value map[a:1 b:[x 2.5 <nil>]] in \"groups\" list claim could not be parsed as string")]
    [InlineData("""{"iss":"i","aud":"a","exp":<9>,"groups":{"a":1}}""", "\"groups\" list claim could not be converted to string list")]
    public async Task Invalid_tokens_are_rejected(string claims, string error)
    {
        ILoginValidator method = await MethodAsync($$"""{"JWTValidationPubKeys":["KEY"],"BoundIssuer":"i","BoundAudiences":["a"],{{Mappings}}}""");
        Assert.Equal(error, (await method.CheckAsync(Sign(claims))).Error);
    }

    [Theory]
    [InlineData("", "missing jwt")]
    [InlineData("xyz", "error parsing token: square/go-jose: compact JWS format must have three parts")]
    [InlineData("e30.e30.AAAA", "no known key successfully validated the token signature")]
    public async Task Malformed_tokens_are_rejected(string token, string error) =>
        Assert.Equal(error, (await (await MethodAsync("""{"JWTValidationPubKeys":["KEY"]}""")).CheckAsync(token)).Error);

    [Fact]
    public async Task Claims_become_variables()
    {
        ILoginValidator method = await MethodAsync($$"""{"JWTValidationPubKeys":["KEY"],{{Mappings}}}""");
        LoginIdentity identity = (await method.CheckAsync(Sign(
            """{"exp":<9>,"name":"Web","nested":{"x":true},"list":["a",7.9],"groups":["dev","",3,false]}"""))).Value;
        Assert.Equal(["name=Web", "nx=true", "second=7"], identity.Values.Select(static pair => $"{pair.Key}={pair.Value}"));
        Assert.Equal(
            ["value.name=Web", "value.num=", "value.nx=true", "value.second=7"],
            identity.Variables.Select(static pair => $"{pair.Key}={pair.Value}"));
        Assert.Equal(["dev", "3", "false"], Assert.Single(identity.Lists).Value!);
        Assert.Equal(["x"], (await method.CheckAsync(Sign("""{"exp":<9>,"groups":"x"}"""))).Value.Lists.Single().Value!);
    }

    [Theory]
    [InlineData(Published)]
    [InlineData(Discovered)]
    public async Task An_unknown_key_ID_causes_a_rate_limited_refetch(string config)
    {
        _provider.CacheControl = "public, max-age=1296000";
        ILoginValidator method = await MethodAsync(config);
        for (int i = 0; i < 3; i++) Assert.Null(await LoginAsync(method, "k1"));
        Assert.Equal(1, _provider.KeyRequests);
        _provider.KeyId = "k2";
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => LoginAsync(method, "k2"))), Assert.Null);
        _provider.KeyId = "k3";
        for (int i = 0; i < 20; i++) Assert.EndsWith(NotSigned, await LoginAsync(method, "k3"), StringComparison.Ordinal);
        Assert.Equal(2, _provider.KeyRequests);
        _time.Advance(RemoteKeys.RefetchInterval);
        Assert.Null(await LoginAsync(method, "k3"));
    }

    [Theory]
    [InlineData(Published, "max-age=60", 60)]
    [InlineData(Discovered, "max-age=60", 60)]
    [InlineData(Published, "max-age=1296000", 300)]
    [InlineData(Published, "", 300)]
    [InlineData(Published, "no-store", 2)]
    public async Task A_withdrawn_key_stops_working_when_the_key_set_expires(string config, string cacheControl, int seconds)
    {
        _provider.CacheControl = cacheControl;
        ILoginValidator method = await MethodAsync(config);
        Assert.Null(await LoginAsync(method, "k1"));
        _provider.KeyId = "k2";
        _time.Advance(TimeSpan.FromSeconds(seconds - 1));
        Assert.Null(await LoginAsync(method, "k1"));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.EndsWith(NotSigned, await LoginAsync(method, "k1"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Expired_keys_bridge_an_outage_for_a_limited_time()
    {
        ILoginValidator method = await MethodAsync(Published);
        _provider.KeysPath = "/down";
        _time.Advance(RemoteKeys.MaxLifetime);
        for (int i = 0; i < 5; i++) Assert.Null(await LoginAsync(method, "k1"));
        Assert.Equal(2, _provider.KeyRequests);
        _time.Advance(RemoteKeys.MaxAgeDuringOutage - RemoteKeys.MaxLifetime);
        Assert.Contains("get keys failed: 404", await LoginAsync(method, "k1"), StringComparison.Ordinal);
        _provider.KeysPath = "/keys";
        _time.Advance(RemoteKeys.RefetchInterval);
        Assert.Null(await LoginAsync(method, "k1"));
    }

    [Fact]
    public async Task Discovery_follows_a_moved_key_set()
    {
        ILoginValidator method = await MethodAsync(Discovered);
        Assert.Null(await LoginAsync(method, "k1"));
        (_provider.KeysPath, _provider.KeyId) = ("/moved", "k2");
        Assert.Null(await LoginAsync(method, "k2"));
    }

    [Fact]
    public async Task Logins_do_not_flood_a_provider_that_is_down_at_first_use()
    {
        var methods = new LoginMethods(_time);
        AclAuthMethod stored = Stored(Published);
        _provider.KeysPath = "/down";
        for (int i = 0; i < 5; i++) Assert.NotNull((await methods.PrepareAsync(stored)).Error);
        Assert.Equal(1, _provider.KeyRequests);
        _provider.KeysPath = "/keys";
        _time.Advance(RemoteKeys.RefetchInterval);
        Assert.Null((await methods.PrepareAsync(stored)).Error);
    }

    [Fact]
    public async Task Auto_config_follows_a_key_rotation()
    {
        var tokens = new IntroTokens(new AutoConfigSettings { Method = Stored(Published).Config! }, _time);
        Assert.Null(await EnrollAsync("k1"));
        _provider.KeyId = "k2";
        Assert.Null(await EnrollAsync("k2"));
        Assert.EndsWith(NotSigned, await EnrollAsync("k1"), StringComparison.Ordinal);

        ValueTask<string?> EnrollAsync(string keyId) =>
            tokens.AuthorizeAsync(new AutoConfigRequest { Node = "n", Jwt = Sign("""{"exp":<9>}""", keyId) });
    }

    [Theory]
    [InlineData(Published)]
    [InlineData(Discovered)]
    public async Task An_encryption_key_verifies_no_token(string config)
    {
        _provider.Use = "enc";
        Assert.EndsWith(NotSigned, await LoginAsync(await MethodAsync(config), "k1"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Published)]
    [InlineData(Discovered)]
    [InlineData("""{"JWTValidationPubKeys":["KEY"]}""")]
    public async Task Algorithms_and_issuer_are_enforced_for_every_key_source(string config)
    {
        Assert.Null(await LoginWithAsync(""" "JWTSupportedAlgs":["EdDSA","RS256"],"BoundIssuer":"@URL" """));
        Assert.EndsWith(
            "unsupported algorithm, expected [\"ES256\"] got \"RS256\"",
            await LoginWithAsync(""" "JWTSupportedAlgs":["ES256"] """),
            StringComparison.Ordinal);
        Assert.Equal(Invalid("validation failed, invalid issuer claim (iss)"), await LoginWithAsync(""" "BoundIssuer":"other" """));

        async Task<string?> LoginWithAsync(string settings) => await LoginAsync(await MethodAsync($"{config[..^1]},{settings}}}"), "k1");
    }

    [Theory]
    [InlineData("""{"iss":"@URL","exp":<9>,"aud":"z"}""", null)]
    [InlineData("""{"iss":"x","exp":<9>}""", "error validating signature: oidc: id token issued by a different provider, expected \"@URL\" got \"x\"")]
    [InlineData("""{"iss":"@URL"}""", "error validating signature: oidc: token is expired (Token Expiry: 0001-01-01 00:00:00 +0000 UTC)")]
    [InlineData("""{"iss":"@URL","exp":1797606953}""", "error validating signature: oidc: token is expired (Token Expiry: 2026-12-18 15:15:53 +0000 UTC)")]
    public async Task Discovered_issuers_are_checked(string claims, string? error)
    {
        _time.Advance(new DateTimeOffset(2026, 12, 19, 0, 0, 0, TimeSpan.Zero) - _time.GetUtcNow());
        ILoginValidator method = await MethodAsync("""{"OIDCDiscoveryURL":"@URL"}""");
        Assert.Equal(error is null ? null : Fill(error), (await method.CheckAsync(Sign(Fill(claims)))).Error);
    }

    [Fact]
    public async Task Discovered_issuers_must_use_a_supported_algorithm()
    {
        string claims = Times($$"""{"iss":"{{_provider.Url}}","exp":<9>}""");
        string token = Provider.Sign("PS256", claims, data => _provider.Key.SignData(data, HashAlgorithmName.SHA256, RSASignaturePadding.Pss));
        Assert.Equal(
            "error validating signature: oidc: id token signed with unsupported algorithm, expected [\"RS256\"] got \"PS256\"",
            (await (await MethodAsync("""{"OIDCDiscoveryURL":"@URL"}""")).CheckAsync(token)).Error);
        Assert.Null((await (await MethodAsync("""{"OIDCDiscoveryURL":"@URL","JWTSupportedAlgs":["ES256","PS256"]}""")).CheckAsync(token)).Error);
    }

    private static string Invalid(string error) => $"error validating claims: square/go-jose/jwt: {error}";

    private string Fill(string text) => text.Replace("@URL", _provider.Url, StringComparison.Ordinal)
        .Replace("\"KEY\"", JsonSerializer.Serialize(_provider.PublicKey), StringComparison.Ordinal);

    /// <summary>Replaces each offset in angle brackets (seconds from now) with a Unix timestamp.</summary>
    private string Times(string claims)
    {
        for (int at; (at = claims.IndexOf('<', StringComparison.Ordinal)) >= 0;)
        {
            int end = claims.IndexOf('>', at);
            claims = $"{claims[..at]}{Now + long.Parse(claims[(at + 1)..end], System.Globalization.CultureInfo.InvariantCulture)}{claims[(end + 1)..]}";
        }

        return claims;
    }

    private string Sign(string claims, string keyId = "") => _provider.Sign(Times(claims), keyId);

    private async Task<string?> LoginAsync(ILoginValidator method, string keyId) =>
        (await method.CheckAsync(Sign(Fill("""{"iss":"@URL","exp":<9>}"""), keyId))).Error;

    private async Task<ILoginValidator> MethodAsync(string config)
    {
        RpcResult<ILoginValidator> created = await CreateAsync(config);
        Assert.Null(created.Error);
        return created.Value;
    }

    private async Task<RpcResult<ILoginValidator>> CreateAsync(string config) => await new LoginMethods(_time).CreateAsync(Stored(config));

    private AclAuthMethod Stored(string config)
    {
        Assert.True(JsonInput.TryParse(System.Text.Encoding.UTF8.GetBytes(Fill(config)), out JsonElement root, out _));
        return new AclAuthMethod { Name = "m", Type = "jwt", Config = JsonFreeMap.Read(root) };
    }
}
