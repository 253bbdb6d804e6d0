using System.Runtime.CompilerServices;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Load;
using Consul.Fast.Daemon.Server.Subscriptions;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>A server that has released its state, to install a snapshot that does not fit beside it.</summary>
public sealed class ReleasedStateTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await _server.PutAsync("/v1/kv/a", "1");
        await _server.PutAsync("/v1/catalog/register", """{"Node":"n2","Address":"10.0.0.2","Service":{"Service":"web"}}""");
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("/v1/kv/a?stale")]
    [InlineData("/v1/kv/?recurse&stale")]
    [InlineData("/v1/kv/?recurse&changes&stale")]
    [InlineData("/v1/catalog/nodes?stale")]
    [InlineData("/v1/health/service/web?stale&filter=Service.Port==0")]
    [InlineData("/v1/session/list?stale")]
    public async Task Read_fails_until_the_state_is_replaced(string target)
    {
        Reply before = await _server.GetAsync(target);
        IStateCapture state = _server.Store.Capture();

        _server.Store.Release();
        Reply released = await _server.GetAsync(target);
        Assert.Equal((500, true), (released.Status, released.Body.Contains(LeaderGate.StateReleased, StringComparison.Ordinal)));
        Assert.Equal(LeaderGate.StateReleased, await _server.Gate.AwaitStaleAsync(CancellationToken.None));

        _server.Store.Replace(state);
        Assert.Equal((200, 200), (before.Status, (await _server.GetAsync(target)).Status));
        Assert.True(_server.Gate.CanServeStale);
    }

    [Fact]
    public async Task Blocking_query_fails_and_subscriptions_end()
    {
        var publisher = new EventPublisher(_server.Store);
        using EventSubscription open = Subscribe("web");
        Assert.NotNull(open.Take());
        Task<Reply> watch = _server.GetAsync($"/v1/kv/a?stale&wait=60s&index={(await _server.GetAsync("/v1/kv/a")).Index}");
        await Until.True(() => _server.Store.Watches.Sleeping == 2);

        _server.Store.Release();

        Assert.Equal(500, (await watch.WaitAsync(Until.Deadline)).Status);
        Assert.False(await open.WaitAsync().AsTask().WaitAsync(Until.Deadline));
        using EventSubscription late = Subscribe("db");
        Assert.Equal((null, false), (late.Take(), await late.WaitAsync()));

        EventSubscription Subscribe(string service) => publisher.Subscribe(SubscriptionTopic.ServiceHealth, service, index: 0, peer: "");
    }

    [Fact]
    public async Task Tokens_remain_and_the_catalog_is_collected()
    {
        var token = new AclToken { AccessorId = Guid.NewGuid().ToString(), SecretId = Guid.NewGuid().ToString() };
        Assert.Null(ProposalError.Describe(await _server.Commands.ProposeAsync(new AclTokenSetRequest { Tokens = [token] })));
        WeakReference instance = FindInstance();

        _server.Store.Release();

        GC.Collect();
        Assert.False(instance.IsAlive);
        Assert.NotNull(_server.Store.Current.AclTokenBySecret(token.SecretId, watches: null).Value);
    }

    [Theory]
    [InlineData(70, 0, true)]
    [InlineData(80, 0, false)]
    [InlineData(90, 56, true)]
    [InlineData(104, 56, false)]
    public void Restore_needs_a_second_copy_of_everything_but_the_keys(long live, long keys, bool fits) =>
        Assert.Equal(fits, MemoryWarnings.CanRestore(live, keys, limitBytes: 150));

    /// <summary>The query also caches its result in the state.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference FindInstance() => new(_server.Store.Current.CheckServiceNodes("web", watches: null).Value.Single().Service);
}
