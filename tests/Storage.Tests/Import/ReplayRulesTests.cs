using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;
using static Consul.Fast.Storage.Tests.Import.ConsulCommands;

namespace Consul.Fast.Storage.Tests.Import;

/// <summary>Commands that Consul applies differently. A null version stands for this product's own log, which no rule may change.</summary>
public sealed class ReplayRulesTests
{
    private const string First = "aaaaaaaa-0000-0000-0000-000000000001";
    private const string Second = "aaaaaaaa-0000-0000-0000-000000000002";
    private const string CheckOfMissingNode = """{"Check":{"Verb":"cas","Check":{"Node":"gone","CheckID":"c"}}}""";
    private const string NodeWithTakenName = $$"""{"Node":{"Verb":"cas","Node":{"Node":"n","ID":"{{Second}}","ModifyIndex":1} } }""";
    private const string ServiceOfMissingNode = """{"Service":{"Verb":"set","Node":"gone","Service":{"ID":"web","Service":"web"}}}""";

    [Theory]
    [InlineData("1.10.11", CheckOfMissingNode, true)]
    [InlineData("1.21.4", CheckOfMissingNode, true)]
    [InlineData(null, CheckOfMissingNode, false)]
    [InlineData("1.21.4", NodeWithTakenName, true)]
    [InlineData(null, NodeWithTakenName, false)]
    [InlineData("1.7.3", ServiceOfMissingNode, true)]
    [InlineData("1.8.0", ServiceOfMissingNode, false)]
    [InlineData(null, ServiceOfMissingNode, false)]
    [InlineData("1.21.4", """{"Check":{"Verb":"cas","Check":{"Node":"n","CheckID":"c","ServiceID":"gone"}}}""", true)]
    [InlineData("1.21.4", """{"Check":{"Verb":"set","Check":{"Node":"gone","CheckID":"c"}}}""", false)]
    [InlineData("1.21.4", """{"Check":{"Verb":"cas","Check":{"Node":"gone","CheckID":"c","ModifyIndex":1}}}""", false)]
    [InlineData("1.21.4", """{"Check":{"Verb":"cas","Check":{"Node":"n"}}}""", false)]
    [InlineData("1.21.4", """{"Node":{"Verb":"cas","Node":{"Node":"n"}}}""", false)]
    [InlineData("1.21.4", """{"Node":{"Verb":"cas","Node":{"Node":"m","ID":"malformed"}}}""", false)]
    [InlineData("1.7.3", """{"Service":{"Verb":"cas","Node":"gone","Service":{"ID":"web"}}}""", true)]
    [InlineData("1.7.3", """{"Service":{"Verb":"cas","Node":"n","Service":{"ID":"web","ModifyIndex":1}}}""", false)]
    [InlineData("1.21.4", """{"KV":{"Verb":"get","DirEnt":{"Key":"missing"}}}""", false)]
    [InlineData("1.10.11", """{"KV":{"Verb":"put","DirEnt":{"Key":"b"}}}""", false)]
    [InlineData("1.18.2", """{"Check":{"Verb":"pass","Check":{"Node":"n","CheckID":"c"}}}""", false)]
    public void Transaction_commits_as_in_Consul(string? version, string operation, bool commits)
    {
        StateTables state = Apply(
            version, Encode(0, $$"""{"Node":"n","ID":"{{First}}","Check":{"Node":"n","CheckID":"serfHealth","Status":"passing"} }"""),
            Encode(8, $$"""{"Ops":[{{operation}},{"KV":{"Verb":"set","DirEnt":{"Key":"order"} } }]}"""));
        Assert.Equal(commits, state.Kv.Get("order"u8) is not null);
        Assert.Equal((1, 0, 1, First), (state.Nodes.Count, state.Services.Count, state.Checks.Count, state.Nodes.Get("n"u8)?.Id));
    }

    [Theory]
    [InlineData("1.10.11", 1)]
    [InlineData("1.11.0", 0)]
    [InlineData(null, 1)]
    public void Legacy_token_depends_on_the_version(string? version, int tokens) => Assert.Equal(
        tokens, Apply(version, Encode(4, """{"Op":"set","ACL":{"ID":"s","Type":"client"}}""")).Generic.Get(AclTables.Tokens).Count);

    /// <summary>The stored token has the first accessor ID, and the secret "old".</summary>
    [Theory]
    [InlineData("1.15.0", First, "new", null)]
    [InlineData("1.14.7", First, "new", First)]
    [InlineData(null, First, "new", First)]
    [InlineData("1.15.0", Second, "old", Second)]
    [InlineData("1.14.7", Second, "old", First)]
    [InlineData(null, Second, "old", First)]
    public void Token_with_a_used_identifier_depends_on_the_version(string? version, string accessor, string secret, string? owner)
    {
        static byte[] Set(string id, string key) => Encode(new AclTokenSetRequest { Tokens = [new() { AccessorId = id, SecretId = key }] });
        StateTables state = Apply(version, Set(First, "old"), Set(accessor, secret));
        Assert.Equal(owner, state.Generic.Get(AclTables.Tokens).Get(RowKey.FromText(secret))?.AccessorId);
    }

    [Theory]
    [InlineData("1.21.4", "renamed")]
    [InlineData("1.10.11", "global-management")]
    [InlineData(null, "global-management")]
    public void Management_policy_may_have_the_rules_of_a_newer_version(string? version, string name)
    {
        var policy = new AclPolicy { Id = AclPolicy.GlobalManagementId, Name = "global-management", Rules = "mesh = \"write\"" };
        StateTables state = Apply(
            version, Encode(new AclPolicySetRequest([policy])), Encode(new AclPolicySetRequest([policy with { Name = "renamed" }])));
        Assert.Equal(name, state.Generic.Get(AclTables.Policies).Get(RowKey.FromUuid(policy.Id))?.Name);
    }

    [Theory]
    [InlineData("1.21.4", IntentionRequest.Delete, "")]
    [InlineData("1.21.4", IntentionRequest.Upsert, "/deny")]
    [InlineData(null, IntentionRequest.Delete, "partner/allow")]
    [InlineData(null, IntentionRequest.Upsert, "partner/allow /deny")]
    public void Intention_by_name_matches_a_peers_source(string? version, string operation, string sources)
    {
        var mutation = new IntentionMutation("", new("db"), new("web"), new SourceIntention { Name = "web", Action = "deny" });
        StateTables state = Apply(
            version, Encode(new IntentionRequest { Op = IntentionRequest.DeleteAll }),
            EncodeEntry("service-intentions", """
                {"Op":"upsert","Entry":{"Name":"db","Sources":[{"Name":"web","Peer":"partner","Action":"allow"}]}}
                """),
            Encode(new IntentionRequest { Op = operation, Mutation = mutation }));
        var entry = (ServiceIntentionsConfigEntry?)ConfigEntryWriter.Find(new StateEdit(state), "service-intentions", "db");
        Assert.Equal(sources, string.Join(' ', (entry?.Sources ?? []).Select(static source => $"{source.Peer}/{source.Action}")));
    }

    [Theory]
    [InlineData("1.12.0", 1)]
    [InlineData("1.11.4", 0)]
    [InlineData(null, 0)]
    public void Configuration_beside_stale_roots_depends_on_the_version(string? version, int configurations)
    {
        StateTables state = Apply(version, Encode(13, """
            {"Op":"set-roots-config","Index":7,"Roots":[{"ID":"r","Active":true}],"Config":{"Provider":"consul"}}
            """));
        Assert.Equal(0, state.Generic.Get(ConnectCaCommands.Roots).Count);
        Assert.Equal(configurations, state.Generic.Get(ConnectCaCommands.Configuration).Count);
    }

    [Theory]
    [InlineData("1.21.4", PeeringState.Terminated)]
    [InlineData(null, PeeringState.Deleting)]
    public void Deleted_peering_can_be_terminated(string? version, PeeringState expected)
    {
        var peering = new ClusterPeering { Id = First, Name = "partner" };
        StateTables state = Apply(
            version, Encode(new PeeringWriteRequest(peering)),
            Encode(new PeeringWriteRequest(peering.MarkDeleted(GoTime.From(DateTime.UnixEpoch.AddYears(50))))),
            Encode(new PeeringTerminateRequest(First)));
        Assert.Equal(expected, PeeringTables.FindById(new StateEdit(state), First)?.State);
    }
}
