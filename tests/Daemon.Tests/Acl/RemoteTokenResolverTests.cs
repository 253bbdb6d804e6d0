using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Token resolution on a client agent, with reachable and unreachable servers.</summary>
public sealed class RemoteTokenResolverTests
{
    private const string Outage = "rpc error making call: EOF";
    private const string Reads = "key_prefix \"\" { policy = \"read\" }";

    private readonly FakeTimeProvider _time = new();
    private readonly FakeSource _source = new();

    [Fact]
    public async Task Results_are_cached_for_their_ttl()
    {
        RemoteTokenResolver tokens = Resolver();
        _source.Set("s", Reads);
        Assert.True(await ReadsKeys(tokens, "s"));
        Assert.True(tokens.ResolveAsync("s").AsTask().IsCompletedSuccessfully);
        _source.Set("s", "");
        Assert.True(await ReadsKeys(tokens, "s"));
        Assert.Equal(2, _source.Calls);
        _time.Advance(TimeSpan.FromSeconds(31));
        Assert.False(await ReadsKeys(tokens, "s"));
    }

    [Fact]
    public async Task Unknown_secret_is_negatively_cached()
    {
        RemoteTokenResolver tokens = Resolver();
        Assert.Equal(AccessErrors.NotFound, (await tokens.ResolveAsync("s")).Error);
        _source.Set("s", Reads);
        Assert.Equal(AccessErrors.NotFound, (await tokens.ResolveAsync("s")).Error);
        _time.Advance(TimeSpan.FromSeconds(31));
        Assert.True(await ReadsKeys(tokens, "s"));
    }

    [Fact]
    public async Task Known_revocation_applies_to_cached_results_during_an_outage()
    {
        RemoteTokenResolver tokens = Resolver("allow", "deny");
        var delivery = new DeliveryAuthorizer(tokens, "dc1", deniesWhenDown: false, _time);
        _source.Set("narrowed", "");
        ResolvedToken narrowed = await tokens.ResolveAsync("narrowed");
        await tokens.ResolveAsync("deleted");
        _time.Advance(TimeSpan.FromSeconds(31));
        _source.Error = Outage;

        Assert.Same(narrowed, await delivery.ResolveAsync("narrowed"));
        Assert.Same(ResolvedToken.NotFound, await delivery.ResolveAsync("deleted"));
        Assert.Null(await delivery.ResolveAsync("never seen"));
    }

    [Theory]
    [InlineData("extend-cache", true, "deny", false)]
    [InlineData("extend-cache", true, "allow", true)]
    [InlineData("async-cache", true, "deny", false)]
    [InlineData("deny", false, "allow", false)]
    [InlineData("allow", true, "deny", true)]
    public async Task Down_policy_applies_to_each_request(string policy, bool known, string fallback, bool unknown)
    {
        RemoteTokenResolver tokens = Resolver(policy, fallback);
        _source.Set("known", Reads);
        _source.Set("new", Reads);
        Assert.True(await ReadsKeys(tokens, "known"));
        _time.Advance(TimeSpan.FromSeconds(31));
        _source.Error = Outage;
        // Repeat the lookups: a failure must never be cached as a result.
        for (int i = 0; i < 3; i++)
        {
            ResolvedToken found = await tokens.ResolveAsync("known");
            Assert.Null(found.Error);
            Assert.Equal(known, found.Authorizer.MayRead(AccessResource.Key, "k"));
            Assert.Null((await tokens.ResolveAsync("new")).Error);
            Assert.Equal(unknown, await ReadsKeys(tokens, "new"));
        }

        _source.Error = null;
        Assert.True(await ReadsKeys(tokens, "new"));
        _time.Advance(TimeSpan.FromSeconds(31));
        await tokens.ResolveAsync("known");
        Assert.True(await ReadsKeys(tokens, "known"));
    }

    [Theory]
    [InlineData("deny")]
    [InlineData("allow")]
    [InlineData("extend-cache")]
    public async Task Policy_that_could_not_be_read_is_not_treated_as_deleted(string policy)
    {
        RemoteTokenResolver tokens = Resolver(policy);
        _source.Set("s", Reads);
        _source.PolicyError = Outage;
        await tokens.ResolveAsync("s");
        _source.PolicyError = null;
        Assert.True(await ReadsKeys(tokens, "s"));
    }

    [Fact]
    public async Task Token_that_changed_during_resolution_is_read_again()
    {
        RemoteTokenResolver tokens = Resolver();
        _source.Set("s", Reads);
        _source.PolicyErrorOnce = "rpc error making call: Permission denied";
        Assert.True(await ReadsKeys(tokens, "s"));
        Assert.Equal(4, _source.Calls);
    }

    [Fact]
    public async Task Servers_with_acls_disabled_are_rechecked_later()
    {
        RemoteTokenResolver tokens = Resolver(fallback: "deny");
        _source.Error = "rpc error making call: ACL support disabled";
        Assert.True((await tokens.ResolveAsync("s")).Authorizer.MayWrite(AccessResource.Acl));
        _source.Error = null;
        Assert.Null((await tokens.ResolveAsync("s")).Error);
        _time.Advance(TimeSpan.FromSeconds(121));
        Assert.Equal(AccessErrors.NotFound, (await tokens.ResolveAsync("s")).Error);
    }

    [Fact]
    public async Task Expired_reserved_and_master_secrets_need_no_server()
    {
        RemoteTokenResolver tokens = Resolver();
        _source.Set("s", Reads, GoTime.From(_time.GetUtcNow().UtcDateTime.AddSeconds(5)));
        Assert.True(await ReadsKeys(tokens, "s"));
        _time.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal(AccessErrors.NotFound, (await tokens.ResolveAsync("s")).Error);
        _source.Error = Outage;
        Assert.Equal(AccessErrors.ReservedSecret, (await tokens.ResolveAsync("manage")).Error);
        ResolvedToken master = await tokens.ResolveAsync("master");
        Assert.True(master.Authorizer.MayWrite(AccessResource.Agent, "n1") && master.Authorizer.MayRead(AccessResource.Node, "x"));
        Assert.False(master.Authorizer.MayWrite(AccessResource.Agent, "n2") || master.Authorizer.MayRead(AccessResource.Service, "x"));
    }

    [Fact]
    public async Task Concurrent_requests_share_one_rpc()
    {
        RemoteTokenResolver tokens = Resolver();
        _source.Set("s", Reads);
        _source.Turn = new TaskCompletionSource();
        Task<ResolvedToken>[] all = [.. Enumerable.Range(0, 8).Select(_ => tokens.ResolveAsync("s").AsTask())];
        _source.Turn.SetResult();
        Assert.Single((await Task.WhenAll(all)).Distinct());
        Assert.Equal(2, _source.Calls);
    }

    private RemoteTokenResolver Resolver(string down = "extend-cache", string fallback = "deny") => new(
        new AgentConfig
        {
            Node = new NodeConfig { Name = "n1", Datacenter = "dc1" },
            Acl = new AclConfig { Enabled = true, DefaultPolicy = fallback, DownPolicy = down },
        },
        _source, static () => "master", _time, NoMetrics.Instance, NullLogger.Instance);

    private static async Task<bool> ReadsKeys(RemoteTokenResolver tokens, string secret) =>
        (await tokens.ResolveAsync(secret)).Authorizer.MayRead(AccessResource.Key, "k");

    /// <summary>Fake servers whose tokens each have one policy. The policy's ID is the token's secret.</summary>
    private sealed class FakeSource : ITokenSource
    {
        private readonly Dictionary<string, (AclToken Token, AclPolicy Policy)> _tokens = [];

        public int Calls { get; private set; }

        public string? Error { get; set; }

        public string? PolicyError { get; set; }

        public string? PolicyErrorOnce { get; set; }

        public TaskCompletionSource? Turn { get; set; }

        public void Set(string secret, string rules, GoTime? expires = null) => _tokens[secret] = (
            new AclToken { SecretId = secret, AccessorId = "a-" + secret, Policies = [new AclLink(secret)], ExpirationTime = expires },
            new AclPolicy { Id = secret, Rules = rules });

        public async ValueTask<RpcResult<AclToken?>> TokenAsync(string secret)
        {
            Calls++;
            if (Turn is not null) await Turn.Task;
            return Error is not null ? RpcResult<AclToken?>.Fail(Error) : RpcResult<AclToken?>.Ok(_tokens.GetValueOrDefault(secret).Token);
        }

        public ValueTask<RpcResult<IReadOnlyList<AclPolicy>>> PoliciesAsync(string secret, IReadOnlyList<string> ids)
        {
            Calls++;
            string? error = PolicyErrorOnce ?? PolicyError ?? Error;
            PolicyErrorOnce = null;
            return new(error is not null
                ? RpcResult<IReadOnlyList<AclPolicy>>.Fail(error)
                : RpcResult<IReadOnlyList<AclPolicy>>.Ok([.. ids.Where(_tokens.ContainsKey).Select(id => _tokens[id].Policy)]));
        }

        public ValueTask<RpcResult<IReadOnlyList<AclRole>>> RolesAsync(string secret, IReadOnlyList<string> ids) =>
            new(RpcResult<IReadOnlyList<AclRole>>.Ok([]));
    }
}
