using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

public sealed class LeaderFallbackResolverTests(AclFixture acl) : IClassFixture<AclFixture>
{
    private TokenResponse LeaderReply => new()
    {
        Token = acl.Server.Store.Current.AclTokenBySecret(AclFixture.Secret, watches: null).Value,
        SourceDatacenter = acl.Server.Datacenter,
    };

    [Fact]
    public async Task Token_that_arrives_just_after_the_first_lookup_is_found()
    {
        TestServer leader = acl.Server;
        var store = new StateStore(new WatchHub(leader.Store.Watches.Timers), leader.Time);
        var stored = new LocalTokenResolver(leader.Config, store, static () => "", leader.Time, NullLogger.Instance);
        var resolver = new LeaderFallbackResolver(
            stored, store, CatchUp, static _ => throw new InvalidOperationException("the leader was asked"), leader.Datacenter, leader.Time);

        ResolvedToken found = await resolver.ResolveAsync(AclFixture.Secret);

        Assert.Equal(AclFixture.Accessor, found.Token?.AccessorId);

        // The resolver asks whether it is behind between its first and its second lookup.
        ValueTask<TokenAuthority> CatchUp()
        {
            store.Replace(leader.Store.Capture());
            return new(TokenAuthority.Leader);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Token_that_the_leader_deletes_after_this_server_is_not_found(int outdatedReplies)
    {
        ResolvedToken found = await ResolveOnFollowerAsync(
            (query, _, _) => query <= outdatedReplies ? LeaderReply : RpcResult<TokenResponse>.Fail(AccessErrors.NotFound));

        Assert.Same(ResolvedToken.NotFound, found);
    }

    [Fact]
    public async Task Deleted_token_that_a_restore_brings_back_is_found()
    {
        ResolvedToken found = await ResolveOnFollowerAsync((query, store, _) =>
        {
            if (query == 2) store.Replace(acl.Server.Store.Capture());
            return LeaderReply;
        });

        Assert.Equal(AclFixture.Accessor, found.Token?.AccessorId);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Token_that_only_the_leader_has_until_the_timeout_is_unverified(bool losesLeader)
    {
        ResolvedToken found = await ResolveOnFollowerAsync((query, _, time) =>
        {
            time.Advance(TimeSpan.FromMilliseconds(600));
            return losesLeader && query > 1 ? RpcResult<TokenResponse>.Fail(RpcErrors.NoLeader) : LeaderReply;
        });

        Assert.Same(ResolvedToken.Unverified, found);
    }

    /// <summary>Resolves the sample token on a follower that has used it, and no longer has it.</summary>
    /// <param name="reply">Returns the leader's reply, given the query's number, and the follower's store and clock.</param>
    private async Task<ResolvedToken> ResolveOnFollowerAsync(Func<int, StateStore, FakeTimeProvider, RpcResult<TokenResponse>> reply)
    {
        TestServer leader = acl.Server;
        var time = new FakeTimeProvider(leader.Time.GetUtcNow());
        var store = new StateStore(new WatchHub(leader.Store.Watches.Timers), time);
        var stored = new LocalTokenResolver(leader.Config, store, static () => "", time, NullLogger.Instance);
        IStateCapture empty = store.Capture();
        store.Replace(leader.Store.Capture());
        Assert.Null(stored.Resolve(AclFixture.Secret).Error);
        store.Replace(empty);

        int queries = 0;
        var resolver = new LeaderFallbackResolver(
            stored, store, static () => new(TokenAuthority.Leader), _ => new(reply(++queries, store, time)), leader.Datacenter, time);
        return await resolver.ResolveAsync(AclFixture.Secret).AsTask().WaitAsync(Until.Deadline);
    }
}
