using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.ConfigEntries;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>A JWT provider with an <c>https</c> key server needs a <c>TrustedCA</c>, unless it is already stored.</summary>
public sealed class KeyServerTrustTests
{
    private const string Problem = "the https key server of the JWT provider \"sso\" has no TrustedCA";
    private const string Path = "/v1/config/jwt-provider/sso";

    private static readonly IConfigEntry s_unverified = ConfigEntryRules.Normalize(new JwtProviderConfigEntry
    {
        Kind = ConfigEntryKinds.JwtProvider,
        Name = "sso",
        Issuer = "a",
        KeySet = new() { Remote = new() { Uri = "https://idp.test/k" } },
    });

    [Theory]
    [InlineData("https://idp.test/k", "null", 400)]
    [InlineData("HTTPS://idp.test/k", """{"ConnectTimeout":"2s"}""", 400)]
    [InlineData("https://idp.test/k", """{"TLSCertificates":{"CaCertificateProviderInstance":{"InstanceName":"a"}}}""", 400)]
    [InlineData("https://idp.test/k", """{"TLSCertificates":{"TrustedCA":{"Filename":"/ca.pem"}}}""", 200)]
    [InlineData("http://idp.test/k", "null", 200)]
    public async Task New_provider_needs_a_CA(string url, string cluster, int status)
    {
        await using TestServer server = await TestServer.StartAsync();
        Reply reply = await server.PutAsync("/v1/config", $$"""
            {"Kind":"jwt-provider","Name":"sso","Issuer":"a","JSONWebKeySet":{"Remote":{"URI":"{{url}}","JWKSCluster":{{cluster}} } } }
            """);
        Assert.Equal(status, reply.Status);
        Assert.Equal(status == 400, reply.Body.Contains("TrustedCA { Filename = \"/etc/ssl/certs/", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Stored_provider_can_be_restored_and_written_back_but_not_changed()
    {
        await using TestServer source = await TestServer.StartAsync(), server = await TestServer.StartAsync();
        // Replication proposes entries in the same way.
        await source.Commands.ProposeAsync(new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = s_unverified });
        byte[] archive = await source.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));
        Assert.Equal(200, (await server.PutAsync("/v1/snapshot", archive)).Status);

        string stored = (await server.GetAsync(Path)).Body;
        Assert.Equal(200, (await server.PutAsync("/v1/config", stored)).Status);
        Reply changed = await server.PutAsync("/v1/config", stored.Replace("\"a\"", "\"b\"", StringComparison.Ordinal));
        Assert.Contains(Problem, changed.Body, StringComparison.Ordinal);
        Assert.Equal(stored, (await server.GetAsync(Path)).Body);
        Assert.Equal(200, (await server.DeleteAsync(Path)).Status);

        using StubAgent agent = new StubAgent { Otherwise = (200, "[]") }
            .Respond("GET /v1/status/leader", "\"10.0.0.1:8300\"")
            .Respond("GET /v1/agent/self", """{"Config":{"NodeName":"s1","Server":true},"DebugConfig":{},"Stats":{}}""")
            .Respond("GET /v1/config/jwt-provider?stale=", $"[{stored}]");
        Assert.Contains($"ADVISORY  settings: {Problem}", (await agent.Run("doctor", "-only=settings")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bootstrap_provider_is_skipped_but_the_server_starts()
    {
        Assert.Contains(
            ConfigSetup.Server("""
                config_entries { bootstrap = [{ kind = "jwt-provider" name = "sso" JSONWebKeySet { Remote { URI = "https://idp.test" } } }] }
                """).Warnings,
            static warning => warning.StartsWith($"config_entries.bootstrap[0]: {Problem}", StringComparison.Ordinal));

        await using TestServer server = await TestServer.StartAsync();
        var bootstrap = new ConfigEntryBootstrap(server, server.Commands, NullLogger.Instance) { Entries = [s_unverified] };
        Assert.Null(await bootstrap.StartAsync(default));
        Assert.Equal(404, (await server.GetAsync(Path)).Status);
    }
}
