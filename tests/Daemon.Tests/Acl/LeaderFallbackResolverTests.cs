using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

public sealed class LeaderFallbackResolverTests(AclFixture acl) : IClassFixture<AclFixture>
{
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
            store.Revert(leader.Store.Capture());
            return new(TokenAuthority.Leader);
        }
    }
}
