using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Federation;
using Consul.Fast.Daemon.Server.Intentions;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server.Replication;

/// <summary>A replication token with too few permissions never removes data from a secondary datacenter.</summary>
public sealed class ReplicationPermissionTests : IAsyncLifetime
{
    private const string Intentions = """{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Action":"deny"}]}""";
    private const string ServiceRead = "the replication token lacks service:read on all services";
    private const string IntentionRead = "the replication token lacks intention:read on all services";

    private ReplicationFixture _fixture = null!;

    private TestServer Secondary => _fixture.Secondary;

    private ClusterState State => Secondary.Store.Current;

    private ConfigEntryReplicator Entries => new(Secondary, Secondary.Commands, NullLogger.Instance);

    private int EntryCount => State.ConfigEntries(ConfigEntryKinds.All, watches: null).Value.Count;

    public async ValueTask InitializeAsync()
    {
        _fixture = await ReplicationFixture.StartAsync();
        await _fixture.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"db"}""");
        await _fixture.PutAsync("/v1/config", Intentions);
    }

    public async ValueTask DisposeAsync() => await _fixture.DisposeAsync();

    [Theory]
    [InlineData("""acl = "write" """, ServiceRead)]
    [InlineData("""service_prefix "" { policy = "read" } service "db" { policy = "deny" }""", ServiceRead)]
    [InlineData("""service_prefix "" { policy = "read" intentions = "deny" }""", IntentionRead)]
    public async Task Hidden_entries_stay_until_the_token_can_see_their_deletion(string rules, string summary)
    {
        Assert.Null(await _fixture.ReplicateAsync(Entries));
        await _fixture.SetRulesAsync(rules);
        ReplicationError? error = await _fixture.ReplicateAsync(Entries);
        Assert.Equal((summary, 2), (error?.Summary, EntryCount));
        Assert.Contains("\"db\"", error!.Message, StringComparison.Ordinal);

        await _fixture.DeleteAsync("/v1/config/service-intentions/db");
        await _fixture.SetRulesAsync(ReplicationFixture.DocumentedRules);
        Assert.Null(await _fixture.ReplicateAsync(Entries));
        Assert.Equal(1, EntryCount);
    }

    [Theory]
    [InlineData("", ServiceRead)]
    [InlineData("bbbbbbbb-0000-4000-8000-000000000000", "the replication token does not exist in the primary datacenter")]
    public async Task Empty_or_unknown_token_deletes_nothing(string token, string summary)
    {
        Assert.Null(await _fixture.ReplicateAsync(Entries));
        _fixture.Token = token;
        Assert.Equal((summary, 2), ((await _fixture.ReplicateAsync(Entries))?.Summary, EntryCount));
    }

    [Fact]
    public async Task Token_that_is_narrowed_during_a_blocking_query_deletes_nothing()
    {
        Assert.Null(await _fixture.ReplicateAsync(Entries));
        Task<ReplicationError?> round = Entries.ReplicateAsync(_fixture.Reader, default).AsTask();
        await Until.True(() => _fixture.Primary.Store.Watches.Sleeping > 0, "the query is parked");
        await _fixture.SetRulesAsync("");
        await _fixture.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"other"}""");
        Assert.Equal((ServiceRead, 2), ((await round)?.Summary, EntryCount));
    }

    [Fact]
    public async Task Token_for_some_services_replicates_them_and_reports_the_missing_permission()
    {
        await _fixture.SetRulesAsync("""service "db" { policy = "read" }""");
        await _fixture.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"other"}""");
        ConfigEntryReplicator entries = Entries;
        ReplicationError? error = await _fixture.ReplicateAsync(entries);
        Assert.Equal((ServiceRead, true, 2), (error?.Summary, error?.IsPartialSuccess, EntryCount));

        await _fixture.SetRulesAsync(ReplicationFixture.DocumentedRules);
        Assert.Null(await _fixture.ReplicateAsync(entries));
        Assert.Equal(3, EntryCount);
    }

    [Theory]
    [InlineData("")]
    [InlineData("""acl = "read" """)]
    public async Task Tokens_are_neither_deleted_nor_redacted(string rules)
    {
        var tokens = new AclReplicator<TokenStub, AclToken>(
            new ReplicatedTokens(), Secondary.AclContext!, () => _fixture.Token, NullLogger.Instance);
        Assert.Null(await _fixture.ReplicateAsync(tokens));
        IReadOnlyList<AclToken> before = State.AclTokens(null).Value;
        await _fixture.SetRulesAsync(rules);
        await _fixture.PutAsync("/v1/acl/token", "{}");
        Assert.Equal("the replication token lacks acl:write", (await _fixture.ReplicateAsync(tokens))?.Summary);
        Assert.Equal(before.Select(static token => token.SecretId), State.AclTokens(null).Value.Select(static token => token.SecretId));
    }

    [Fact]
    public async Task Federation_states_are_not_deleted()
    {
        var upsert = new FederationStateRequest { Op = FederationStateRequest.Upsert, State = new FederationState { Datacenter = "dc3" } };
        Assert.Null(ProposalError.Describe(await _fixture.Primary.Commands.ProposeAsync(upsert)));
        var states = new FederationReplicator(Secondary, Secondary.Commands, static () => true);
        Assert.Null(await _fixture.ReplicateAsync(states));
        await _fixture.SetRulesAsync("");
        Assert.Equal("the replication token lacks operator:read", (await _fixture.ReplicateAsync(states))?.Summary);
        Assert.Single(State.FederationStates(watches: null).Value);
    }

    [Fact]
    public async Task Legacy_intentions_stay_while_their_entries_are_hidden()
    {
        var legacy = new Intention
        {
            Id = Guid.NewGuid().ToString(),
            SourceNamespace = "default",
            SourceName = "web",
            DestinationNamespace = "default",
            DestinationName = "db",
            Action = SourceIntention.Deny,
        };
        var create = new IntentionRequest { Op = IntentionRequest.Create, Intention = legacy };
        Assert.Null(ProposalError.Describe(await Secondary.Commands.ProposeAsync(create)));
        await _fixture.SetRulesAsync("");
        var log = new LogLines();
        var migration = new IntentionMigration(
            Secondary, Secondary.Commands, Secondary.OtherDatacenters, static () => true, () => _fixture.Token, log);
        Assert.Null(await migration.StartAsync(default));
        await Until.True(() => !log.Lines.IsEmpty, "the first attempt ends");
        await migration.StopAsync();
        Assert.Contains(IntentionRead, log.Lines.First(), StringComparison.Ordinal);
        Assert.Single(State.OldIntentions(watches: null).Value);
    }

    [Fact]
    public async Task Status_names_the_permission_but_no_service()
    {
        Assert.Null(await _fixture.ReplicateAsync(Entries));
        await _fixture.SetRulesAsync("""acl = "write" """);
        var acls = new AclReplication(Secondary.AclContext!, replicatesTokens: false, () => _fixture.Token, NullLogger.Instance);
        var entries = new ConfigEntryReplication(
            Secondary, Secondary.Commands, Secondary.OtherDatacenters, () => _fixture.Token, acls.Failures, NullLogger.Instance);
        Assert.Null(await acls.StartAsync(default) ?? await entries.StartAsync(default));
        await Until.True(() => acls.Status.LastErrorMessage == $"config-entries: {ServiceRead}", "the failure is reported");
        Assert.False(acls.Status.LastError.IsZero);
        await _fixture.SetRulesAsync(ReplicationFixture.DocumentedRules);
        await Until.True(() => acls.Status.LastErrorMessage.Length == 0, "replication recovers");
        await entries.StopAsync();
        await acls.StopAsync();
    }
}
