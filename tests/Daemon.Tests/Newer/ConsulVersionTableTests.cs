using System.Reflection;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Tests.Leader;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Newer;

/// <summary>A Consul server receives exactly the level 1 content that its version stores.</summary>
public sealed class ConsulVersionTableTests
{
    private const string Timeout = """{"Kind":"service-resolver","Name":"web","RequestTimeout":"5s"}""";
    private const string Limit = """{"Kind":"service-defaults","Name":"web","MaxInboundConnections":10}""";
    private const string MeshTls = """{"Kind":"mesh","TLS":{"Incoming":{"TLSMinVersion":"TLSv1_2"}}}""";
    private const string OldAndNew = """{"Kind":"mesh","AllowEnablingPermissiveMutualTLS":true,"ValidateClusters":true}""";
    private const string NewAndOld = """{"Kind":"mesh","HTTP":{"Incoming":{"RequestNormalization":{"MergeSlashes":true}}},"Peering":{"PeerThroughMeshGateways":true}}""";

    [Theory]
    [InlineData("1.16.3", Timeout, true)]
    [InlineData("1.16.3", Limit, true)]
    [InlineData("1.16.3", MeshTls, true)]
    [InlineData("1.12.9", Limit, false)]
    [InlineData("1.10.12", MeshTls, false)]
    [InlineData("1.16.3", OldAndNew, false)]
    [InlineData("1.20.0", NewAndOld, false)]
    [InlineData("1.20.1", NewAndOld, true)]
    public async Task Primary_accepts_the_entries_that_a_secondary_stores(string version, string entry, bool isAccepted)
    {
        await using TestServer server = await TestServer.StartAsync();
        server.SecondaryMembers.Add(CreateServer(version));
        Reply response = await server.PutAsync("/v1/config", entry);
        if (isAccepted) Assert.Equal(200, response.Status);
        else Assert.Contains($"(Consul {version}) must be upgraded first", response.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.10.12", false)]
    [InlineData("1.16.3", true)]
    public void Agent_sends_a_policy_with_a_mesh_rule_to_servers_that_know_it(string version, bool isSent)
    {
        var outdated = new OutdatedServers();
        outdated.OnMemberEvent(new MemberEvent(MemberEventKind.Join, CreateServer(version)));
        Assert.Equal(isSent, outdated.Check(new AclPolicy { Rules = "mesh = \"read\"" }, AclPolicyCodec.Write, "dc1") is null);
    }

    [Fact]
    public void Every_field_and_kind_of_level_1_has_a_version()
    {
        IEnumerable<string> fields =
            from type in typeof(StateFeature).Assembly.GetTypes().Concat(typeof(IntentionQueryMatch).Assembly.GetTypes())
            from property in type.GetProperties()
            let field = property.GetCustomAttribute<FieldAttribute>()
            where field is { Level: 1 }
            select field.Feature ?? $"records with the field {field.Name ?? property.Name}";
        IEnumerable<string> kinds = ConfigEntryKinds.All.Where(static kind => ConfigEntryKinds.GetDeclaration(kind).Level == 1);
        string[] names = [.. fields, .. kinds.Select(static kind => $"{kind} config entries")];
        Assert.NotEmpty(names);
        Assert.All(names, static name => Assert.NotNull(ConsulVersionTable.Find(new StateFeature(1, name))));
    }

    private static Member CreateServer(string version)
    {
        Member member = AutopilotFixture.GetServer(2);
        return member with { Tags = [.. member.Tags.Where(static tag => tag.Key != "build"), new("build", version + ":abc")] };
    }
}
