using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Server.Connect.Vault;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Connect;

/// <summary>Tests a primary datacenter's CA with the Vault provider, on a <see cref="StubVault"/> and a fake clock.</summary>
public sealed class VaultProviderTests : IAsyncLifetime
{
    private const string Secret = "hvs.secret";
    private const string WithToken = $"\"Token\":\"{Secret}\"";
    private const string Incompatible = "new configuration is incompatible with previous configuration: failed to parse new CA config: ";
    private const string Denied = "1 error occurred:\n\t* permission denied\n\n";

    /// <summary>Starts in the past, so that certificates from an advanced clock also verify in real time.</summary>
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow.AddHours(-1));
    private readonly LogLines _log = new();
    private readonly StubVault _vault;
    private TestServer _server = null!;
    private CertificateAuthority _ca = null!;

    public VaultProviderTests() => _vault = new StubVault(_time);

    private CARoot Root => _server.Store.Current.ActiveCaRoot!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(time: _time);
        var options = new ConnectOptions
        {
            Initial = InitialCaConfiguration.Create(new ConnectConfig { CaConfig = new FreeMap([new("csr_max_per_second", 0L)]) }),
            CreateVaultHandler = _ => _vault.CreateHandler(),
        };
        var context = new ConnectContext(_server, _server.Commands, Others: null!, options);
        _ca = new CertificateAuthority(context, _log);
        new ConnectCaService(context, _server.Queries, _ca).AddTo(_server.Local);
        Assert.Null(await _ca.StartAsync(CancellationToken.None));
    }

    public async ValueTask DisposeAsync()
    {
        await _ca.StopAsync();
        await _server.DisposeAsync();
        Assert.DoesNotContain(_log.Lines, static line => line.Contains(Secret, StringComparison.Ordinal) || line.Contains("background task", StringComparison.Ordinal));
    }

    /// <summary>The messages of the first four cases were recorded from Consul 1.16.</summary>
    [Theory]
    [InlineData("\"LeafCertTTL\":\"24h\"", "root", Incompatible + "must provide a Vault token or configure a Vault auth method")]
    [InlineData(WithToken, "", Incompatible + "must provide a valid path to a root PKI backend")]
    [InlineData(WithToken + ",\"AuthMethod\":{\"Type\":\"approle\"}", "root", Incompatible + "only one of Vault token or Vault auth method can be provided, but not both")]
    [InlineData("\"AuthMethod\":{\"Type\":\"nope\"}", "root", "error configuring provider: auth method \"nope\" is not supported")]
    [InlineData("\"AuthMethod\":{\"Type\":\"userpass\"}", "root", "error configuring provider: auth method \"userpass\" is not supported; use a Vault token, or the auth method kubernetes, jwt, approle or cert")]
    [InlineData("\"auth_method\":[{\"type\":\"jwt\",\"params\":{\"role\":\"c\"}}]", "root", "error configuring provider: auth method \"jwt\" needs path or jwt in its Params")]
    [InlineData(WithToken, "root/../sys", Incompatible + "must provide a valid path to a root PKI backend")]
    [InlineData(WithToken, "int/", Incompatible + "RootPKIPath and IntermediatePKIPath must name different mounts")]
    [InlineData("\"Token\":\"a\\r\\nb\"", "root", Incompatible + "the Vault token and the namespaces must consist of printable ASCII characters")]
    public async Task Invalid_configuration_is_rejected(string settings, string root, string error)
    {
        await UseVaultAsync();
        Assert.Equal(error, await ConfigureAsync(settings, root));
    }

    [Fact]
    public async Task File_outside_the_secret_directories_is_never_sent()
    {
        string error = await ConfigureAsync("""  "AuthMethod":{"Type":"jwt","Params":{"role":"ca","path":"/etc/passwd"}}""");
        Assert.StartsWith("error configuring provider: the Vault auth method's file \"/etc/passwd\" must be", error, StringComparison.Ordinal);
        Assert.Empty(_vault.Requests);
    }

    [Fact]
    public async Task Key_settings_are_retained_only_with_the_provider()
    {
        await UseVaultAsync(WithToken + ",\"PrivateKeyType\":\"ec\"");
        await UseVaultAsync(WithToken + ",\"LeafCertTTL\":\"36h\"");
        Assert.Contains("PrivateKeyType", (await _server.GetAsync("/v1/connect/ca/configuration")).Body, StringComparison.Ordinal);
        Assert.Equal("", await UseBuiltInAsync(isForced: true));
        Assert.DoesNotContain("PrivateKeyType", (await _server.GetAsync("/v1/connect/ca/configuration")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Errors_have_the_format_of_Consul_and_no_credentials()
    {
        _vault.Fail = static _ => (403, "2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n");
        Assert.Equal(
            "error configuring provider: Error making API request.\n\nURL: GET http://127.0.0.1:8210/v1/auth/token/lookup-self\n"
            + "Code: 403. Errors:\n\n* 2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n",
            await ConfigureAsync());
        _vault.Fail = static _ => (400, $"invalid secret \"{Secret}\"");
        foreach (string settings in (string[])[WithToken, $$$"""  "AuthMethod":{"Type":"approle","Params":{"role_id":"r-1","secret_id":"{{{Secret}}}"}}"""])
            Assert.EndsWith("invalid secret \"<hidden>\"", await ConfigureAsync(settings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("sign/leaf-cert", "path \"int/sign/leaf-cert\" { capabilities = [\"update\"] }")]
    [InlineData("config/issuers", "path \"int/config/issuers\" { capabilities = [\"read\"] }")]
    public async Task Provider_that_could_not_sign_is_never_committed(string denied, string advice)
    {
        CARoot before = Root;
        _vault.Fail = path => path.EndsWith(denied, StringComparison.Ordinal) ? (403, Denied) : null;
        Assert.EndsWith(advice, await ConfigureAsync(), StringComparison.Ordinal);
        Assert.Equal((before, 0), (Root, _server.Levels.Level));
        Assert.Null((await SignAsync()).Error);
    }

    [Fact]
    public async Task Older_server_prevents_a_change_to_Vault_but_not_a_new_token()
    {
        Func<string, ServerTags?> current = _server.FindLevelTags;
        _server.FindLevelTags = id => current(id)! with { Level = 2 };
        Assert.EndsWith("must be upgraded first", await ConfigureAsync(), StringComparison.Ordinal);
        Assert.Empty(_vault.Requests);

        _server.FindLevelTags = current;
        await UseVaultAsync();
        Assert.Equal(3, _server.Levels.Level);
        _server.FindLevelTags = id => current(id)! with { Level = 2 };
        Assert.Equal("", await ConfigureAsync("\"Token\":\"another\""));
    }

    [Fact]
    public async Task Initial_Vault_configuration_waits_for_older_servers_and_raises_the_level()
    {
        await using TestServer server = await TestServer.StartAsync(time: _time);
        Func<string, ServerTags?> current = server.FindLevelTags;
        server.FindLevelTags = id => current(id)! with { Level = 2 };
        var settings = new FreeMap(
            [new("address", "http://127.0.0.1:8210"), new("token", Secret), new("root_pki_path", "root"), new("intermediate_pki_path", "int")]);
        var options = new ConnectOptions
        {
            Initial = InitialCaConfiguration.Create(new ConnectConfig { CaProvider = "vault", CaConfig = settings }),
            CreateVaultHandler = _ => _vault.CreateHandler(),
        };
        var ca = new CertificateAuthority(new ConnectContext(server, server.Commands, Others: null!, options), _log);
        Assert.Null(await ca.StartAsync(CancellationToken.None));
        await Until.True(() => ca.GetHealth().Error is not null);
        Assert.EndsWith("must be upgraded first", ca.GetHealth().Error, StringComparison.Ordinal);
        Assert.Null(server.Store.Current.CaConfiguration(watches: null));
        Assert.Empty(_vault.Requests);

        server.FindLevelTags = current;
        await AdvanceUntilAsync(TimeSpan.FromMilliseconds(100), () => ca.Active is not null);
        Assert.Equal(3, server.Levels.Level);
        await ca.StopAsync();
    }

    [Fact]
    public async Task Unresponsive_Vault_delays_neither_leadership_changes_nor_a_forced_rotation()
    {
        await UseVaultAsync();
        await _ca.StopAsync();
        _vault.Hangs = true;
        foreach (bool stops in (bool[])[true, false])
        {
            // The clock stands still, so no timeout can end these waits.
            int sent = _vault.Requests.Count;
            Assert.Null(await _ca.StartAsync(CancellationToken.None).AsTask().WaitAsync(Until.Deadline));
            await Until.True(() => _vault.Requests.Count > sent);
            Assert.Equal("true", (await _server.PutAsync("/v1/kv/a", "1")).Body.Trim());
            if (stops) await _ca.StopAsync().AsTask().WaitAsync(Until.Deadline);
        }

        _time.Advance(VaultRequest.DefaultTimeout);
        await Until.True(() => _ca.GetHealth().Error is not null);
        Assert.Contains("no response within 10s", _ca.GetHealth().Error, StringComparison.Ordinal);
        Assert.Contains("set ForceWithoutCrossSigning", await UseBuiltInAsync(isForced: false), StringComparison.Ordinal);
        Assert.Equal("", await UseBuiltInAsync(isForced: true));
        Assert.True(CaTests.Holds((await SignAsync()).Value, Root));
    }

    [Fact]
    public async Task Forced_rotation_never_contacts_the_old_provider()
    {
        await UseVaultAsync();
        _vault.Requests.Clear();
        Assert.Equal("", await UseBuiltInAsync(isForced: true));
        Assert.Empty(_vault.Requests);
    }

    [Fact]
    public async Task Intermediate_is_renewed_after_half_its_lifetime_and_pruned_when_it_expires()
    {
        await UseVaultAsync(WithToken + ",\"LeafCertTTL\":\"1h\",\"IntermediateCertTTL\":\"3h\"");
        DateTimeOffset start = _time.GetUtcNow();
        string first = Root.IntermediateCerts![^1];
        await AdvanceUntilAsync(TimeSpan.FromMinutes(10), () => _vault.Count("DELETE int/key/key1") > 0);
        Assert.DoesNotContain("key1", _vault.Issuers.Keys);
        Assert.True(_time.GetUtcNow() - start >= TimeSpan.FromMinutes(89));
        Assert.NotEqual(RootRecord.SigningKeyId(first), Root.SigningKeyId);

        await AdvanceUntilAsync(TimeSpan.FromMinutes(10), () => !Root.IntermediateCerts!.Contains(first));
        Task<RpcResult<IssuedCert>> signing = SignAsync();
        await AdvanceUntilAsync(TimeSpan.FromMilliseconds(50), () => signing.IsCompleted);
        Assert.Null((await signing).Error);
        Assert.DoesNotContain(first, (await signing).Value.CertPem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("issuer", "it does not verify against the active root")]
    [InlineData("identity", "its identity is not spiffe://")]
    [InlineData("key", "it does not have the CSR's public key")]
    [InlineData("expiry", "in its chain has expired")]
    public async Task Unusable_certificate_is_never_returned(string defect, string error)
    {
        await UseVaultAsync();
        using SigningKey key = SigningKey.Create();
        DateTimeOffset now = _time.GetUtcNow();
        MeshCa ca = defect != "issuer" ? _vault.GetIssuer("key1")
            : MeshCa.Read(MeshCa.CreateRoot(key.Export(), "other", new SpiffeSigning("x"), 1, now), key.Export());
        _vault.Forge = csr => ca.SignLeaf(
            defect == "key" ? csr with { Key = key.PublicKey } : csr,
            defect == "identity" ? new SpiffeService("x.consul", "dc1", "db") : csr.ReadIdentity()!, 1,
            defect == "expiry" ? TimeSpan.FromSeconds(1) : TimeSpan.FromHours(72), now);
        Task<RpcResult<IssuedCert>> signing = SignAsync();
        await AdvanceUntilAsync(TimeSpan.FromMilliseconds(100), () => signing.IsCompleted);
        Assert.Contains(error, (await signing).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lost_issuer_is_replaced_after_a_failed_request()
    {
        await UseVaultAsync();
        _vault.Fail = static path => path.Contains("key1", StringComparison.Ordinal) ? (500, "unable to find PKI issuer") : null;
        _vault.Issuers.Clear();
        Assert.Contains("unable to find PKI issuer", (await SignAsync()).Error, StringComparison.Ordinal);
        await AdvanceUntilAsync(TimeSpan.FromMilliseconds(100), () => _ca.Active!.Intermediate == _vault.Issuers.GetValueOrDefault("key2"));
        Assert.Null((await SignAsync()).Error);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Change_whose_certificates_are_unusable_is_rejected(bool maySelectIssuer)
    {
        await UseVaultAsync();
        CARoot before = Root;
        _vault.Fail = path => !maySelectIssuer && path.StartsWith("int/issuer/default/sign", StringComparison.Ordinal) ? (403, Denied) : null;
        _vault.Forge = csr => _vault.GetIssuer("key1").SignLeaf(csr, new SpiffeService("x.consul", "dc1", "db"), 1, TimeSpan.FromHours(1), _time.GetUtcNow());
        Assert.StartsWith("the CA could not sign usable certificates afterwards", await ConfigureAsync(root: "other"), StringComparison.Ordinal);

        _vault.Forge = null;
        Assert.Equal((before, "key1"), (Root, _vault.DefaultIssuer));
        Assert.Null((await SignAsync()).Error);
    }

    [Fact]
    public async Task Intermediate_that_would_expire_before_a_leaf_is_not_imported()
    {
        _vault.IntermediateTtlMax = TimeSpan.FromHours(24);
        Assert.Contains("sooner than LeafCertTTL allows", await ConfigureAsync(), StringComparison.Ordinal);
        Assert.Empty(_vault.Issuers);
        Assert.Null((await SignAsync()).Error);
    }

    [Theory]
    [InlineData(400)]
    [InlineData(500)]
    public async Task Issuer_that_cannot_sign_is_reported_and_replaced(int status)
    {
        await UseVaultAsync();
        _vault.Fail = path => path.StartsWith("int/issuer/key", StringComparison.Ordinal) && path.EndsWith("leaf-cert", StringComparison.Ordinal) ? (status, "revoked") : null;
        Assert.Contains("revoked", (await SignAsync()).Error, StringComparison.Ordinal);
        await AdvanceUntilAsync(TimeSpan.FromMilliseconds(200), () => _ca.GetHealth().Warning?.Contains("failed to replace", StringComparison.Ordinal) == true);
        Assert.Contains("revoked", _ca.GetHealth().Error, StringComparison.Ordinal);
        Assert.Equal((_vault.Issuers["key1"], 2), (_ca.Active!.Intermediate, _vault.Issuers.Count));

        DateTimeOffset failed = _time.GetUtcNow();
        _vault.Fail = path => path == "int/issuer/key1/sign/leaf-cert" ? (status, "revoked") : null;
        string revoked = _vault.Issuers["key1"];
        // Two steps exceed the timeout of a request, so on a busy machine a later issuer than the next may be the replacement.
        await AdvanceUntilAsync(TimeSpan.FromSeconds(8), () => _ca.Active!.Intermediate != revoked && _ca.GetHealth() == default);
        Assert.True(_time.GetUtcNow() - failed > TimeSpan.FromMinutes(9));
        Assert.Null((await SignAsync()).Error);
    }

    [Fact]
    public async Task Denial_causes_a_new_login_and_is_the_reason_for_failed_requests()
    {
        const string Login = "PUT auth/approle/login";
        await UseVaultAsync("""  "AuthMethod":{"Type":"approle","Params":{"role_id":"r"}}""");
        await _ca.StopAsync();
        _vault.Fail = path => path == "int/roles/leaf-cert" && _vault.Count(Login) < 3 ? (403, Denied) : null;
        Assert.Null(await _ca.StartAsync(CancellationToken.None));
        await Until.True(() => _ca.GetHealth().Error is not null);
        Assert.Matches("^CA is uninitialized and unable to sign certificates yet: .*int/roles/leaf-cert", _ca.DescribeUninitialized());

        await AdvanceUntilAsync(TimeSpan.FromMilliseconds(500), () => _ca.Active is not null);
        Assert.Equal(3, _vault.Count(Login));
    }

    [Fact]
    public async Task Request_above_a_quota_is_retried_alone()
    {
        int requests = 0;
        _vault.Fail = _ => Interlocked.Increment(ref requests) % 4 == 0 ? (429, "rate limit quota exceeded") : null;
        Task<string> change = ConfigureAsync();
        await AdvanceUntilAsync(TimeSpan.FromMilliseconds(125), () => change.IsCompleted);
        Assert.Equal(("", 1), (await change, _vault.Issuers.Count));
    }

    [Fact]
    public void Only_the_primary_datacenter_needs_the_root_mount()
    {
        var settings = new FreeMap([new("address", "http://127.0.0.1:8210"), new("token", Secret), new("intermediate_pki_path", "int")]);
        CAConfiguration configuration = InitialCaConfiguration.Create(new ConnectConfig { CaProvider = "vault", CaConfig = settings });
        Assert.Null(CaProviders.ValidateSettings(configuration, isPrimary: false));
        Assert.Equal("must provide a valid path to a root PKI backend", CaProviders.ValidateSettings(configuration, isPrimary: true));
    }

    [Fact]
    public async Task Settings_in_a_file_that_differ_from_the_stored_ones_are_named()
    {
        await UseVaultAsync();
        CAConfiguration stored = _server.Store.Current.CaConfiguration(watches: null)!;
        var settings = new FreeMap([new("token", "new"), new("root_pki_path", "root"), new("csr_max_per_second", 0L)]);
        Assert.Equal(["connect.ca_config.token"], InitialCaConfiguration.FindIgnored(new ConnectConfig { CaConfig = settings }, stored));
        Assert.Equal(["connect.ca_provider"], InitialCaConfiguration.FindIgnored(new ConnectConfig { CaProvider = "consul" }, stored));
        Assert.Empty(InitialCaConfiguration.FindIgnored(new ConnectConfig(), stored));
    }

    [Fact]
    public async Task Identity_in_another_spelling_is_rejected()
    {
        await UseVaultAsync();
        using SigningKey key = SigningKey.Create();
        SigningRequest csr = SigningRequest.Read(SigningRequest.Create(new SpiffeService("x.consul", "dc1", "web"), key));
        csr = csr with { Names = csr.Names with { Uris = ["spiffe://x.consul/ns/default/dc/dc1/svc/w%65b"] } };
        Assert.EndsWith("must be written as spiffe://x.consul/ns/default/dc/dc1/svc/web", (await _ca.Active!.Provider.SignAsync(csr, csr.ReadIdentity()!)).Error);
    }

    [Fact]
    public async Task Failing_renewals_back_off_and_are_reported()
    {
        const string Renewal = "PUT auth/token/renew-self";
        _vault.Token = new { ttl = 600, creation_ttl = 600, period = 600, renewable = true };
        _vault.Fail = static path => path.EndsWith("renew-self", StringComparison.Ordinal) ? (500, "storage is down") : null;
        await UseVaultAsync();
        DateTimeOffset start = _time.GetUtcNow();
        await AdvanceUntilAsync(TimeSpan.FromSeconds(2), () => _vault.Count(Renewal) >= 6);
        Assert.True(_time.GetUtcNow() - start >= TimeSpan.FromSeconds(1 + 2 + 4 + 8 + 16));
        Assert.Matches("the Vault token expires in .*storage is down", _ca.GetHealth().Warning);

        _vault.Fail = static _ => null;
        await AdvanceUntilAsync(TimeSpan.FromSeconds(2), () => _ca.GetHealth().Warning is null);
    }

    [Fact]
    public async Task Token_with_a_maximum_ttl_is_reported_before_it_expires()
    {
        _vault.Token = new { ttl = 3600, creation_ttl = 3600, renewable = false };
        await UseVaultAsync();
        Assert.Equal(
            new CaHealth(null, "the Vault token has a TTL of 1h0m0s and cannot be renewed indefinitely; use a periodic token or an auth method", TimeSpan.FromHours(1)),
            _ca.GetHealth());
    }

    [Fact]
    public async Task Flood_of_requests_is_bounded_and_fails_fast_once_Vault_has_failed()
    {
        var gate = new VaultSigningGate(_time);
        var response = new TaskCompletionSource<string>();
        int sent = 0;
        Task<RpcResult<string>> Sign() => gate.RunAsync(() =>
        {
            Interlocked.Increment(ref sent);
            return response.Task;
        }).AsTask();

        Task<RpcResult<string>>[] requests = [.. Enumerable.Range(0, 5000).Select(_ => Sign())];
        Assert.Equal((16, 5000 - 16 - 1024), (sent, requests.Count(static request => request.IsCompleted)));
        Assert.Equal(ConnectCaMethods.RateLimited, (await requests[^1]).Error);
        response.SetException(new VaultException("sealed", 503));
        await Task.WhenAll(requests);
        Assert.Equal(("sealed", 16), ((await Sign()).Error, sent));

        response = new TaskCompletionSource<string>();
        _time.Advance(TimeSpan.FromSeconds(1));
        Task<RpcResult<string>> trial = Sign();
        Assert.Equal(("sealed", 17), ((await Sign()).Error, sent));
        response.SetException(new VaultException("bad CSR", 400));
        Assert.Equal(("bad CSR", null), ((await trial).Error, gate.Failure));
    }

    /// <summary>
    /// Advances the clock only while no requests arrive. A request that times out nevertheless is retried. Large steps also wait for the
    /// CA's operation, which would otherwise time out at every attempt on a slow machine.
    /// </summary>
    private Task AdvanceUntilAsync(TimeSpan step, Func<bool> condition)
    {
        int seen = -1;
        return Until.True(
            () =>
            {
                if (condition()) return true;
                if (seen == _vault.Requests.Count && !(step > TimeSpan.FromSeconds(2) && _ca.IsBusy)) _time.Advance(step);
                seen = _vault.Requests.Count;
                return false;
            },
            () => string.Join('\n', _log.Lines));
    }

    private async Task UseVaultAsync(string settings = WithToken) => Assert.Equal("", await ConfigureAsync(settings));

    private async Task<string> UseBuiltInAsync(bool isForced) => (await _server.PutAsync(
        "/v1/connect/ca/configuration", $$"""{"Provider":"consul","ForceWithoutCrossSigning":{{(isForced ? "true" : "false")}}}""")).Body;

    /// <returns>The error, or an empty string.</returns>
    private async Task<string> ConfigureAsync(string settings = WithToken, string root = "root") => (await _server.PutAsync(
        "/v1/connect/ca/configuration",
        $$$"""{"Provider":"vault","Config":{"Address":"http://127.0.0.1:8210","RootPKIPath":"{{{root}}}","IntermediatePKIPath":"int","CSRMaxPerSecond":0,{{{settings}}} }}""")).Body;

    private async Task<RpcResult<IssuedCert>> SignAsync()
    {
        using SigningKey key = SigningKey.Create();
        var id = new SpiffeService(new SpiffeSigning(Root.ExternalTrustDomain).Host, "dc1", "web");
        return await _server.Services.CallAsync(ConnectCaMethods.Sign, new CASignRequest { Csr = SigningRequest.Create(id, key) });
    }
}
