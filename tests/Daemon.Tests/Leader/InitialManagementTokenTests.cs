using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>Tests that the token of <c>acl.tokens.initial_management</c> is created once for each secret.</summary>
public sealed class InitialManagementTokenTests : IAsyncLifetime
{
    private const string First = "aaaaaaaa-0000-4000-8000-00000000000a";
    private const string Second = "aaaaaaaa-0000-4000-8000-00000000000b";

    private readonly LogLines _log = new();
    private TestServer _server = null!;

    private AclContext Acl => _server.AclContext!;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync(acl: new TestAcl());

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task Deleted_tokens_stay_deleted_although_leaders_have_different_secrets()
    {
        foreach (string secret in new[] { First, Second })
        {
            await ElectAsync(secret);
            await DeleteAsync(secret);
        }

        ulong index = _server.Raft.LastIndex;
        foreach (string secret in new[] { First, "", Second }) await ElectAsync(secret);

        Assert.Equal(index, _server.Raft.LastIndex);
        Assert.Equal(2, _log.Lines.Count(static line => line.StartsWith("Warning: not creating the initial", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("Master Token", "")]
    [InlineData("Initial Management Token", Second)]
    [InlineData("Renamed", First)]
    public async Task Token_of_an_older_leader_stays_deleted(string description, string secretOfFirstNewLeader)
    {
        var token = new AclToken { AccessorId = Acl.NewTokenId(), SecretId = First, Description = description };
        Assert.Null(await Acl.ApplyAsync(new AclTokenSetRequest { Tokens = [token] }));
        await ElectAsync(secretOfFirstNewLeader);
        await DeleteAsync(First);

        await ElectAsync(First);

        Assert.Null(Find(First));
    }

    [Fact]
    public async Task Record_reveals_no_secret()
    {
        await using TestServer other = await TestServer.StartAsync(acl: new TestAcl());
        await ElectAsync(First);
        await ElectAsync(First, other);
        string[] words = [.. new[] { _server, other }.SelectMany(static server =>
            server.Store.Current.SystemMetadata(SystemMetadataEntry.CreatedManagementTokens, watches: null)!.Split(' '))];
        Assert.Equal(4, words.Distinct().Count());
        Assert.DoesNotContain(words, static word => word.Contains(First, StringComparison.OrdinalIgnoreCase));

        StateDifference difference = Assert.Single(
            StateComparison.Compare(Inspect(_server), Inspect(other)).Shown,
            static each => each.Record.Contains(SystemMetadataEntry.CreatedManagementTokens, StringComparison.Ordinal));
        Assert.Equal(["Value differs"], difference.Fields);

        static ScratchState Inspect(TestServer server)
        {
            using var state = new MemoryStream();
            server.Store.Capture().WriteTo(state, default);
            state.Position = 0;
            return ScratchState.Restore(state);
        }
    }

    private AclToken? Find(string secret) => Acl.State.AclTokenBySecret(secret, watches: null).Value;

    private async Task DeleteAsync(string secret) =>
        Assert.Null(await Acl.ApplyAsync(new AclTokenDeleteRequest([Find(secret)!.AccessorId])));

    private async Task ElectAsync(string secret, TestServer? server = null)
    {
        var routine = new AclLeaderRoutine((server ?? _server).AclContext!, new AclConfig { Tokens = new() { Master = secret } }, _log);
        Assert.Null(await routine.StartAsync(default));
        await routine.StopAsync();
    }
}
