using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Tests the tokens that a new cluster creates from <c>acl.initial_tokens</c>.</summary>
public sealed class InitialTokenTests : IAsyncLifetime
{
    private const string AgentSecret = "aaaaaaaa-0000-4000-8000-00000000000a";
    private const string DnsSecret = "aaaaaaaa-0000-4000-8000-00000000000d";

    private static readonly AclConfig s_config = Load($$"""agent = { n1 = "{{AgentSecret}}" } dns = { n1 = "{{DnsSecret}}" }""");

    private TestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync(
        new HttpOptions { Acl = new() { Enabled = true, DefaultPolicy = "deny" } }, acl: new TestAcl());

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(AgentSecret, "/v1/catalog/register", """{"Node":"n1","Address":"10.0.0.1"}""", 200)]
    [InlineData(AgentSecret, "/v1/catalog/register", """{"Node":"n2","Address":"10.0.0.2"}""", 403)]
    [InlineData(AgentSecret, "/v1/catalog/register", """{"Node":"n1","Address":"10.0.0.1","Service":{"Service":"web"}}""", 403)]
    [InlineData(AgentSecret, "/v1/kv/k", "v", 403)]
    [InlineData(DnsSecret, "/v1/catalog/register", """{"Node":"n1","Address":"10.0.0.1"}""", 403)]
    [InlineData(DnsSecret, "/v1/kv/k", "v", 403)]
    public async Task Tokens_have_only_the_permissions_of_their_purpose(string secret, string target, string body, int status)
    {
        await GainLeadershipAsync();
        Reply reply = await _server.SendAsync(HttpMethod.Put, target, System.Text.Encoding.UTF8.GetBytes(body), [("X-Consul-Token", secret)]);
        Assert.Equal(status, reply.Status);
        Assert.DoesNotContain("ACL not found", reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deleted_token_is_not_created_again()
    {
        await GainLeadershipAsync();
        string target = $"/v1/acl/token/{Find(AgentSecret)!.AccessorId}";
        Assert.Equal(200, (await _server.SendAsync(HttpMethod.Delete, target, null, [("X-Consul-Token", AclFixture.Master)])).Status);
        await GainLeadershipAsync();
        Assert.Null(Find(AgentSecret));
        Assert.NotNull(Find(DnsSecret));
    }

    [Theory]
    [InlineData(AclFixture.Master, false)]
    [InlineData("aaaaaaaa-0000-4000-8000-00000000000e", true)]
    public async Task Deleted_management_token_is_replaced_only_by_a_new_secret(string reloaded, bool isCreated)
    {
        var routine = new AclLeaderRoutine(_server.AclContext!, s_config, NullLogger.Instance);
        await GainLeadershipAsync(routine);
        Assert.Null(await _server.AclContext!.ApplyAsync(new AclTokenDeleteRequest([Find(AclFixture.Master)!.AccessorId])));
        routine.Reload(new AclConfig { Tokens = new() { Master = reloaded } });
        await GainLeadershipAsync(routine);
        Assert.Equal(isCreated, Find(reloaded) is not null);
    }

    [Fact]
    public async Task Next_leader_completes_an_interrupted_start()
    {
        AclConfig partial = s_config with { InitialAgentTokens = SortedMap<string>.Empty };
        Assert.Null(await new InitialTokens(_server.AclContext!, NullLogger.Instance).StoreAsync(partial));
        AclToken? first = Find(DnsSecret);
        await GainLeadershipAsync();
        Assert.Same(first, Find(DnsSecret));
        Assert.NotNull(Find(AgentSecret));
    }

    [Theory]
    [InlineData("""agent = { n1 = "hunter2" }""", "agent[\"n1\"]: the secret ID is not a UUID")]
    [InlineData($$"""dns = { "N 1" = "{{DnsSecret}}" }""", "dns[\"N 1\"]: a node name may contain only lowercase letters, digits, '-' and '_'")]
    [InlineData($$"""agent = { a = "{{DnsSecret}}" } dns = { b = "{{DnsSecret}}" }""", "dns[\"b\"]: another token has the same secret ID")]
    [InlineData($$"""agent = { a = "{{AclFixture.Master}}" }""", "agent[\"a\"]: another token has the same secret ID")]
    [InlineData("""agent = { a = "00000000-0000-0000-0000-000000000002" }""", "agent[\"a\"]: UUIDs with the prefix 00000000-0000-0000-0000-0000000000 are reserved")]
    public void Invalid_token_is_rejected(string hcl, string error) =>
        Assert.Equal("acl.initial_tokens." + error, InitialTokenRules.Check(Load(hcl)));

    private static AclConfig Load(string hcl) =>
        ConfigSetup.Server($$"""acl { tokens { master = "{{AclFixture.Master}}" } initial_tokens { {{hcl}} } }""").Config.Acl;

    private AclToken? Find(string secret) => _server.AclContext!.State.AclTokenBySecret(secret, null).Value;

    private Task GainLeadershipAsync() => GainLeadershipAsync(new AclLeaderRoutine(_server.AclContext!, s_config, NullLogger.Instance));

    private static async Task GainLeadershipAsync(AclLeaderRoutine routine)
    {
        Assert.Null(await routine.StartAsync(default));
        await routine.StopAsync();
    }
}
