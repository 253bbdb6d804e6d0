using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server.Replication;

public sealed class AclLevelReplicationTests
{
    [Fact]
    public async Task A_record_above_the_state_level_is_skipped_and_reported_until_the_upgrade()
    {
        await using ReplicationFixture fixture = await ReplicationFixture.StartAsync();
        foreach ((string name, string level) in new[] { ("a", "write"), ("b", "deny"), ("c", "write"), ("d", "read") })
            await fixture.PutAsync("/v1/acl/policy", $$"""{"Name":"{{name}}","Rules":"mesh = \"{{level}}\""}""");
        Func<string, ServerTags?> upgraded = fixture.Secondary.FindLevelTags;
        fixture.Secondary.FindLevelTags = static _ => null;
        var replicator = new AclReplicator<PolicyStub, AclPolicy>(
            new ReplicatedPolicies(), fixture.Secondary.AclContext!, () => fixture.Token, NullLogger.Instance);

        ReplicationError? error = await fixture.ReplicateAsync(replicator);

        Assert.Equal(["a", "c", "global-management", "replication"], Names());
        Assert.True(error?.IsPartialSuccess);
        Assert.Equal("skipped 2 of the ACL policies, because a server in this datacenter must be upgraded first", error!.Summary);
        Assert.Contains(fixture.Primary.Store.Current.AclPolicyByName("b", null).Value!.Id, error.Message, StringComparison.Ordinal);
        fixture.Secondary.FindLevelTags = upgraded;
        Assert.Null(await fixture.ReplicateAsync(replicator));
        Assert.Equal(["a", "b", "c", "d", "global-management", "replication"], Names());

        IEnumerable<string> Names() =>
            fixture.Secondary.Store.Current.AclPolicies(null).Value.Select(static policy => policy.Name).Order(StringComparer.Ordinal);
    }
}
