using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server.Connect;

/// <summary>Tests the CA of a primary datacenter on a real state store.</summary>
public sealed class CaTests : IAsyncLifetime
{
    private TestServer _server = null!;
    private CertificateAuthority _ca = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        _ca = await StartAsync(_server);
    }

    public async ValueTask DisposeAsync()
    {
        await _ca.StopAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Indented_root_is_published_so_that_any_parser_reads_it()
    {
        using SigningKey key = SigningKey.Create();
        var id = new SpiffeSigning(_server.Store.Current.ActiveCaRoot!.ExternalTrustDomain);
        string root = MeshCa.CreateRoot(key.Export(), "own", id, 1, DateTimeOffset.UtcNow.AddHours(-1));
        string body = JsonSerializer.Serialize(
            new { Provider = "consul", Config = new { RootCert = Indent(root), PrivateKey = Indent(key.Export()) } });
        Assert.Equal("", (await _server.PutAsync("/v1/connect/ca/configuration", body)).Body);
        Assert.Equal(root, _server.Store.Current.ActiveCaRoot!.RootCert);

        // Earlier releases stored the text unchanged.
        await _ca.StopAsync();
        var roots = _server.Store.Current.CaRoots(watches: null);
        await _server.Commands.ProposeAsync(new CARequest
        {
            Op = CARequest.SetRoots,
            Index = roots.Index,
            Roots = [.. roots.Value.Select(static each => each with { RootCert = Indent(each.RootCert) })],
        });
        Assert.NotEqual(root, _server.Store.Current.ActiveCaRoot!.RootCert);
        Assert.Null(await _ca.StartAsync(CancellationToken.None));
        Assert.Equal((root, default), (_server.Store.Current.ActiveCaRoot!.RootCert, _ca.GetHealth()));

        static string Indent(string pem) => "    " + pem.Replace("\n", "\n    ", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rotation_that_the_current_root_cannot_vouch_for_must_be_forced()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=leaves only", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, hasPathLengthConstraint: true, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using X509Certificate2 root = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddYears(1));
        Assert.Equal("", await ConfigureAsync(new { RootCert = root.ExportCertificatePem(), PrivateKey = key.ExportECPrivateKeyPem() }, false));

        var generated = new { PrivateKey = "" };
        Assert.Contains("services that trust only the current root would reject them", await ConfigureAsync(generated, false), StringComparison.Ordinal);
        Assert.Equal(CertificateText.Fingerprint(root), _server.Store.Current.ActiveCaRoot!.Id);
        Assert.Equal("", await ConfigureAsync(generated, true));

        async Task<string> ConfigureAsync(object config, bool isForced) => (await _server.PutAsync(
            "/v1/connect/ca/configuration",
            JsonSerializer.Serialize(new { Provider = "consul", Config = config, ForceWithoutCrossSigning = isForced }))).Body;
    }

    [Fact]
    public async Task Name_constraints_of_the_root_apply_to_every_leaf()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=constrained", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        request.CertificateExtensions.Add(NameConstraints.Permit(["consul", "example"]));
        using X509Certificate2 root = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddYears(1));
        var config = new { RootCert = root.ExportCertificatePem(), PrivateKey = key.ExportECPrivateKeyPem() };
        Assert.Equal((200, ""), await ConfigureAsync(JsonSerializer.Serialize(new { Provider = "consul", Config = config })));
        ActiveCa active = (await _ca.ActiveAsync())!;

        Assert.Null(Verify(active, DateTimeOffset.UtcNow, "web.example"));
        Assert.Contains("does not verify", Verify(active, DateTimeOffset.UtcNow, "web.test"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verified_leaf_vouches_neither_for_another_key_nor_for_a_later_time()
    {
        ActiveCa active = (await _ca.ActiveAsync())!;
        Assert.Null(Verify(active, DateTimeOffset.UtcNow));
        using SigningKey key = SigningKey.Create();
        var other = MeshCa.Read(MeshCa.CreateRoot(key.Export(), "other", new SpiffeSigning("x"), 1, DateTimeOffset.UtcNow), key.Export());

        Assert.Contains("does not verify", Verify(active, DateTimeOffset.UtcNow, signer: other), StringComparison.Ordinal);
        Assert.Contains("in its chain has expired", Verify(active, active.RootExpiry), StringComparison.Ordinal);
    }

    [Fact]
    public async Task First_start_writes_what_Consul_writes()
    {
        Assert.Equal(
            [CARequest.SetConfig, CARequest.SetProviderState, CARequest.IncrementSerial, CARequest.SetProviderState, CARequest.SetRoots],
            Commands().Select(static request => request.Op));
        Reply roots = await _server.GetAsync("/v1/connect/ca/roots");
        CARoot root = _server.Store.Current.ActiveCaRoot!;
        Assert.Equal((200, root.Id, root.ModifyIndex), (roots.Status, roots.Json.GetProperty("ActiveRootID").GetString(), roots.Index));
        Assert.Equal(
            ["ID", "Name", "SerialNumber", "SigningKeyID", "ExternalTrustDomain", "NotBefore", "NotAfter", "RootCert", "IntermediateCerts", "Active", "PrivateKeyType", "PrivateKeyBits", "CreateIndex", "ModifyIndex"],
            roots.Json.GetProperty("Roots")[0].EnumerateObject().Select(static field => field.Name));
        Assert.Equal(
            """{"Provider":"consul","Config":{"IntermediateCertTTL":"8760h","LeafCertTTL":"72h"},"State":null,"ForceWithoutCrossSigning":false,"CreateIndex":2,"ModifyIndex":2}""",
            (await _server.GetAsync("/v1/connect/ca/configuration")).Body);
    }

    [Fact]
    public async Task Test_state_becomes_the_provider_state_and_outlives_the_key()
    {
        foreach (string config in (string[])["""{"test_state":{"foo":"bar","number":1}}""", """{"LeafCertTTL":"48h"}""", """{"test_state":"no map"}"""])
        {
            Assert.Equal(200, (await ConfigureAsync($$"""{"Provider":"consul","Config":{{config}}}""")).Status);
            Assert.Contains("\"State\":{\"foo\":\"bar\"}", (await _server.GetAsync("/v1/connect/ca/configuration")).Body, StringComparison.Ordinal);
        }

        var initial = new ConnectConfig { CaConfig = new FreeMap([new("test_state", new FreeMap([new("a", "b")]))]) };
        Assert.Equal(KeyValuePair.Create("a", "b"), Assert.Single(InitialCaConfiguration.Create(initial).State!));
    }

    [Fact]
    public async Task Dns_name_cannot_be_the_identity_of_another_service()
    {
        using SigningKey key = SigningKey.Create();
        string[] names = ["web.example", new SpiffeService(TrustDomain, "dc1", "admin").ToString()];
        var web = new SpiffeService(TrustDomain, "dc1", "web");
        Assert.Null(await SignAsync(web, names[..1]));
        foreach (SpiffeId id in (SpiffeId[])[web, new SpiffeAgent("unknown", "dc1", "n1")])
            Assert.Contains("could make it pass as another identity", await SignAsync(id, names), StringComparison.Ordinal);

        async Task<string?> SignAsync(SpiffeId id, string[] dnsNames) =>
            (await _server.Services.CallAsync(ConnectCaMethods.Sign, new() { Csr = SigningRequest.Create(id, key, dnsNames) })).Error;
    }

    [Fact]
    public async Task Next_leader_reuses_the_stored_ca_state()
    {
        await _ca.StopAsync();
        int written = _server.Raft.Proposals;
        CertificateAuthority next = await StartAsync(_server, serves: false);
        Assert.Equal(written, _server.Raft.Proposals);
        Assert.Equal(_server.Store.Current.ActiveCaRoot, (await next.ActiveAsync())!.Root);
        await next.StopAsync();
    }

    [Fact]
    public async Task Certificates_are_signed_and_have_an_index()
    {
        ulong before = _server.Raft.LastIndex;
        IssuedCert cert = await SignAsync("web");
        Assert.Equal(before + 1, _server.Raft.LastIndex);
        ulong serial = _server.Store.Current.ActiveCaRoot!.SerialNumber + 1;
        Assert.Equal(("web", _server.Raft.LastIndex, $"{serial:x2}"), (cert.Service, cert.ModifyIndex, cert.SerialNumber));
        Assert.Equal($"spiffe://{TrustDomain}/ns/default/dc/dc1/svc/web", cert.ServiceUri);
        Assert.True(Holds(cert, _server.Store.Current.ActiveCaRoot!));
    }

    [Theory]
    [InlineData("other.consul", "dc1", "SPIFFE ID in CSR from a different trust domain: other.consul, we are ")]
    [InlineData("", "dc2", "SPIFFE ID in CSR from a different datacenter: dc2, we are dc1")]
    public async Task Foreign_spiffe_ids_are_rejected(string domain, string datacenter, string expected)
    {
        RpcResult<IssuedCert> signed = await SignAsync(new SpiffeService(domain.Length > 0 ? domain : TrustDomain, datacenter, "web"));
        Assert.StartsWith(expected, signed.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Spiffe_id_in_another_namespace_is_rejected() => Assert.Contains(
        "has the namespace team", (await SignAsync(new SpiffeService(TrustDomain, "team", "dc1", "web"))).Error, StringComparison.Ordinal);

    [Fact]
    public async Task Agents_need_not_know_the_trust_domain()
    {
        IssuedCert cert = (await SignAsync(new SpiffeAgent("unknown", "dc1", "n1"))).Value;
        Assert.Equal(("n1", $"spiffe://{TrustDomain}/agent/client/dc/dc1/id/n1"), (cert.Agent, cert.AgentUri));
    }

    [Fact]
    public async Task Rotation_keeps_old_and_new_certificates_valid()
    {
        CARoot old = _server.Store.Current.ActiveCaRoot!;
        IssuedCert before = await SignAsync("web");
        Assert.Equal((200, ""), await ConfigureAsync($$$"""{"Provider":"consul","Config":{"LeafCertTTL":"36h","PrivateKey":{{{NewKey()}}}}}"""));
        CARoot active = _server.Store.Current.ActiveCaRoot!;
        Assert.NotEqual(old.Id, active.Id);
        Assert.Single(active.IntermediateCerts!);
        Assert.Equal(2, _server.Store.Current.CaRoots(null).Value.Count);
        IssuedCert after = await SignAsync("web");
        Assert.True(Holds(before, old) && Holds(after, active) && Holds(after, old));
        Assert.False(Holds(before, active));
        // The old root's key is deleted, and the new root's key is exposed only in the CA configuration.
        Assert.Single(Commands(), static request => request.Op == CARequest.DeleteProviderState);
        Assert.DoesNotContain("PRIVATE", (await _server.GetAsync("/v1/connect/ca/roots")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Forced_rotation_is_not_cross_signed()
    {
        CARoot old = _server.Store.Current.ActiveCaRoot!;
        Assert.Equal((200, ""), await ConfigureAsync($$$"""{"Provider":"consul","Config":{"PrivateKey":{{{NewKey()}}}},"force_without_cross_signing":true}"""));
        Assert.Null(_server.Store.Current.ActiveCaRoot!.IntermediateCerts);
        Assert.False(Holds(await SignAsync("web"), old));
    }

    [Fact]
    public async Task Ttls_change_without_a_new_root()
    {
        CARoot root = _server.Store.Current.ActiveCaRoot!;
        Assert.Equal((200, ""), await ConfigureAsync("""{"Provider":"consul","Config":{"LeafCertTTL":"36h"}}"""));
        Assert.Equal((200, ""), await ConfigureAsync("""{"Provider":"consul","Config":{"LeafCertTTL":"36h","PrivateKeyType":"ec","PrivateKeyBits":256}}"""));
        Assert.Equal(root, _server.Store.Current.ActiveCaRoot);
        IssuedCert cert = await SignAsync("web");
        Assert.Equal(TimeSpan.FromHours(36), cert.ValidBefore.ToUtc() - cert.ValidAfter.ToUtc());
    }

    [Theory]
    [InlineData("rsa", 2048)]
    [InlineData("ec", 384)]
    public async Task New_key_type_rotates_the_root(string type, int bits)
    {
        CARoot old = _server.Store.Current.ActiveCaRoot!;
        string providerId = Provider.Id;
        Assert.Equal((200, ""), await ConfigureAsync($$$"""{"Provider":"consul","Config":{"PrivateKeyType":"{{{type}}}","PrivateKeyBits":{{{bits}}}}}"""));
        CARoot active = _server.Store.Current.ActiveCaRoot!;
        Assert.Equal((type, bits), (active.PrivateKeyType, (int)active.PrivateKeyBits));
        IssuedCert cert = await SignAsync("web");
        Assert.True(Holds(cert, active) && Holds(cert, old));

        // The new key is where Consul 1.10 looks for it, and nowhere else.
        Assert.Equal(active.RootCert, _server.Store.Current.CaProviderState(providerId)!.RootCert);
        Assert.Null(_server.Store.Current.CaProviderState(Provider.CreateStaged().Id));

        Assert.Equal((200, ""), await ConfigureAsync("""{"Provider":"consul","Config":{"PrivateKeyType":"ec"}}"""));
        Assert.Equal(3, _server.Store.Current.CaRoots(null).Value.Count);
        Assert.True(Holds(await SignAsync("web"), active));
    }

    [Theory]
    [InlineData("""{"Provider":"consul"}""")]
    [InlineData("""{"Provider":"consul","Config":{"CSRMaxPerSecond":100}}""")]
    [InlineData("""{"Provider":"consul","Config":{"PrivateKeyBits":null}}""")]
    public async Task Update_without_key_settings_retains_the_key_type(string update)
    {
        Assert.Equal((200, ""), await ConfigureAsync("""{"Provider":"consul","Config":{"privatekeybits":384}}"""));
        CARoot root = _server.Store.Current.ActiveCaRoot!;
        Assert.Equal((200, ""), await ConfigureAsync(update));
        Assert.Equal(root, _server.Store.Current.ActiveCaRoot);

        Assert.Equal((200, ""), await ConfigureAsync("""{"Provider":"consul","Config":{"RotationID":"1"}}"""));
        Assert.NotEqual(root.Id, _server.Store.Current.ActiveCaRoot!.Id);
        Assert.Equal(384, _server.Store.Current.ActiveCaRoot!.PrivateKeyBits);
    }

    [Fact]
    public async Task Configured_root_is_retained_until_an_update_has_another_key()
    {
        using SigningKey key = SigningKey.Create();
        var id = new SpiffeSigning(_server.Store.Current.ActiveCaRoot!.ExternalTrustDomain);
        string root = MeshCa.CreateRoot(key.Export(), "own", id, 1, DateTimeOffset.UtcNow.AddHours(-1));
        var config = new { RootCert = root, PrivateKey = key.Export() };
        Assert.Equal((200, ""), await ConfigureAsync(JsonSerializer.Serialize(new { Provider = "consul", Config = config })));
        Assert.Equal((200, ""), await ConfigureAsync("""{"Provider":"consul","Config":{"LeafCertTTL":"36h"}}"""));
        Assert.Equal((root, TimeSpan.FromHours(36)), (_server.Store.Current.ActiveCaRoot!.RootCert, Provider.Settings.LeafLifetime));

        Assert.Equal((200, ""), await ConfigureAsync($$$"""{"Provider":"consul","Config":{"PrivateKey":{{{NewKey()}}}}}"""));
        Assert.NotEqual(root, _server.Store.Current.ActiveCaRoot!.RootCert);
    }

    [Fact]
    public async Task Key_type_does_not_replace_a_configured_key()
    {
        string key = NewKey();
        Assert.Equal((200, ""), await ConfigureAsync($$$"""{"Provider":"consul","Config":{"PrivateKey":{{{key}}}}}"""));
        CARoot root = _server.Store.Current.ActiveCaRoot!;
        Assert.Equal((200, ""), await ConfigureAsync($$$"""{"Provider":"consul","Config":{"PrivateKey":{{{key}}},"PrivateKeyBits":384}}"""));
        Assert.Equal(root, _server.Store.Current.ActiveCaRoot);
    }

    [Theory]
    [InlineData(1, 256)]
    [InlineData(2, 256)]
    [InlineData(3, 256)]
    [InlineData(4, 256)]
    [InlineData(5, 384)]
    [InlineData(6, 384)]
    public async Task Next_leader_can_sign_after_an_interrupted_key_type_change(int commits, int bits)
    {
        int last = _server.Raft.Proposals + commits;
        void LoseLeadership()
        {
            if (_server.Raft.Proposals + 1 == last) _server.Raft.Role = RaftRole.Follower;
            else _server.Raft.Meanwhile = LoseLeadership;
        }

        _server.Raft.Meanwhile = LoseLeadership;
        var configuration = new CAConfiguration { Provider = "consul", Config = new FreeMap([new("PrivateKeyBits", 384L)]) };
        await _ca.SetConfigurationAsync(new CARequest { Op = CARequest.SetConfig, Configuration = configuration });
        Assert.Equal(last, _server.Raft.Proposals);

        _server.Raft.Role = RaftRole.Leader;
        await _ca.StopAsync();
        Assert.Null(await _ca.StartAsync(CancellationToken.None));
        CARoot active = _server.Store.Current.ActiveCaRoot!;
        Assert.Equal(bits, (int)active.PrivateKeyBits);
        Assert.True(Holds(await SignAsync("web"), active));
    }

    [Fact]
    public async Task Key_stored_by_a_later_Consul_version_is_used()
    {
        string id = Provider.Id;
        CAConsulProviderState moved = _server.Store.Current.CaProviderState(id)! with { Id = CertificateText.Hex(SHA256.HashData(",,ec,256,true"u8)) };
        await _ca.StopAsync();
        var context = new ConnectContext(_server, _server.Commands, Others: null!, new ConnectOptions { Initial = InitialCaConfiguration.Create(new ConnectConfig()) });
        await context.ApplyAsync(new CARequest { Op = CARequest.SetProviderState, ProviderState = moved });
        await context.ApplyAsync(new CARequest { Op = CARequest.DeleteProviderState, ProviderState = new CAConsulProviderState { Id = id } });
        Assert.Null(await _ca.StartAsync(CancellationToken.None));
        Assert.True(Holds(await SignAsync("web"), _server.Store.Current.ActiveCaRoot!));
    }

    [Fact]
    public async Task Failed_cas_keeps_the_signing_keys()
    {
        Assert.Equal(
            (500, "ModifyIndex did not match existing"),
            await ConfigureAsync("""{"Provider":"consul","Config":{"LeafCertTTL":"36h"},"ModifyIndex":1}"""));
        Assert.Equal("web", (await SignAsync("web")).Service);
    }

    [Fact]
    public async Task Csrs_over_the_rate_limit_are_rejected()
    {
        Assert.Equal((200, ""), await ConfigureAsync("""{"Provider":"consul","Config":{"CSRMaxPerSecond":0.5}}"""));
        Assert.Equal("web", (await SignAsync("web")).Service);
        Assert.Equal(ConnectCaMethods.RateLimited, (await SignAsync(new SpiffeService(TrustDomain, "dc1", "web"))).Error);
    }

    [Fact]
    public async Task Roots_can_be_read_as_plain_pem()
    {
        Reply reply = await _server.GetAsync("/v1/connect/ca/roots?pem=true");
        Assert.Equal(_server.Store.Current.ActiveCaRoot!.RootCert, reply.Body);
        Assert.Equal("application/pem-certificate-chain", reply.ContentHeaders.ContentType!.ToString());
        Assert.Null(reply.Header("X-Consul-Index"));
    }

    private BuiltInProvider Provider => (BuiltInProvider)_ca.Active!.Provider;

    [Theory]
    [InlineData("server.dc1.peering.{0}")]
    [InlineData("SERVER.dc2.Peering.{0}.")]
    [InlineData("*.dc1.peering.{0}")]
    public async Task Only_servers_get_the_peering_server_name(string pattern)
    {
        using SigningKey key = SigningKey.Create();
        string[] names = ["web.example", pattern.Replace("{0}", TrustDomain, StringComparison.Ordinal)];
        (SpiffeId Id, string Error)[] requests =
        [
            (new SpiffeService(TrustDomain, "dc1", "web"), "is reserved"), (new SpiffeAgent("unknown", "dc1", "n1"), "is reserved"),
            (new SpiffeMeshGateway(TrustDomain, "dc1"), "is reserved"), (new SpiffeServer(TrustDomain, "dc1"), "must be a service or agent ID"),
        ];
        foreach ((SpiffeId id, string error) in requests)
        {
            var request = new CASignRequest { Csr = SigningRequest.Create(id, key, names) };
            Assert.Contains(error, (await _server.Services.CallAsync(ConnectCaMethods.Sign, request)).Error, StringComparison.Ordinal);
        }
    }

    private string TrustDomain => new SpiffeSigning(_server.Store.Current.CaConfiguration(null)!.ClusterId).Host;

    private static string NewKey()
    {
        using SigningKey key = SigningKey.Create();
        return JsonSerializer.Serialize(key.Export());
    }

    internal static async Task<CertificateAuthority> StartAsync(TestServer server, bool serves = true)
    {
        var context = new ConnectContext(server, server.Commands, Others: null!, new ConnectOptions { Initial = InitialCaConfiguration.Create(new ConnectConfig()) });
        var ca = new CertificateAuthority(context, NullLogger.Instance);
        if (serves) new ConnectCaService(context, server.Queries, ca).AddTo(server.Local);
        Assert.Null(await ca.StartAsync(CancellationToken.None));
        return ca;
    }

    private async Task<(int Status, string Body)> ConfigureAsync(string body)
    {
        Reply reply = await _server.PutAsync("/v1/connect/ca/configuration", body);
        return (reply.Status, reply.Body);
    }

    private async Task<IssuedCert> SignAsync(string service)
    {
        RpcResult<IssuedCert> signed = await SignAsync(new SpiffeService(TrustDomain, "dc1", service));
        Assert.Null(signed.Error);
        return signed.Value;
    }

    private async Task<RpcResult<IssuedCert>> SignAsync(SpiffeId id)
    {
        using SigningKey key = SigningKey.Create();
        return await _server.Services.CallAsync(ConnectCaMethods.Sign, new CASignRequest { Csr = SigningRequest.Create(id, key) });
    }

    /// <summary>Signs a leaf at the given time, by default with the provider's key, and returns the error of its verification.</summary>
    private string? Verify(ActiveCa active, DateTimeOffset now, string dnsName = "web.example", MeshCa? signer = null)
    {
        CAConsulProviderState stored = _server.Store.Current.CaProviderState(((BuiltInProvider)active.Provider).Id)!;
        var id = new SpiffeService(TrustDomain, "dc1", "web");
        using SigningKey key = SigningKey.Create();
        SigningRequest request = SigningRequest.Read(SigningRequest.Create(id, key, [dnsName]));
        string pem = (signer ?? MeshCa.Read(stored.RootCert, stored.PrivateKey)).SignLeaf(request, id, 9, TimeSpan.FromHours(1), now);
        return active.Complete(pem, request, id, now).Error;
    }

    private IEnumerable<CARequest> Commands()
    {
        foreach (byte[] command in _server.Raft.Log.OrderBy(static entry => entry.Key).Select(static entry => entry.Value))
        {
            if (command[0] != (byte)CommandType.ConnectCa) continue;
            var reader = new MsgPackReader(command.AsSpan(1));
            yield return CARequestCodec.Read(ref reader);
        }
    }

    internal static bool Holds(IssuedCert cert, CARoot root)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(cert.CertPem);
        using var chain = new X509Chain { ChainPolicy = ChainPolicies.Create([CertificateText.Read(root.RootCert)]) };
        chain.ChainPolicy.ExtraStore.AddRange(all);
        return chain.Build(all[0]);
    }
}
