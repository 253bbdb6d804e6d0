using System.Reflection;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Acl.Writes;

/// <summary>No write RPC changes a row that its token may not write. <see cref="StateChange"/> lists the legitimate cascades.</summary>
public sealed class WriteAuthorizationPropertyTests
{
    private const int Steps = 2500;

    private static readonly string[] s_tables = ["check", "config", "coordinate", "key", "node", "prepared", "service", "session"];

    /// <summary>The writes that select no stored record by a name or an ID of the caller's choice.</summary>
    private static readonly Dictionary<ServiceMethod, string> s_exempt = new()
    {
        [LoginCalls.Login] = "creates a token",
        [LoginCalls.Logout] = "deletes the caller's own token",
        [ConnectCaMethods.Sign] = "only advances the CA's serial number",
        [PeerStreamMethods.ExchangeSecret] = "needs the secret of the peering that it changes",
        [PeerStreamMethods.SignServer] = "needs a key from the servers' state",
    };

    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task Every_changed_row_is_writable_with_further_seeds(int run) => Every_changed_row_is_writable_by_the_token(run);

    [Theory]
    [InlineData(0)]
    public async Task Every_changed_row_is_writable_by_the_token(int run)
    {
        var random = new Random((Samples.Seed * 4) + run);
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        TestServer server = agent.Server;
        await server.MigrateIntentionsAsync();
        await agent.ManageAsync("PUT", "/v1/operator/kv-history/", "{}");
        var writes = new RandomWrites(() => server.Store.Current, random);
        var changedTables = new SortedSet<string>(StringComparer.Ordinal);
        string[] policies = [.. Enumerable.Range(0, 40).Select(_ => RandomWrites.CreateNarrowRules(random))];
        for (int step = 0; step < Steps; step++)
        {
            if (random.Next(3) == 0) await SendAsync(agent.Manager);
            string rules = policies[random.Next(policies.Length)];
            string secret = await agent.SecretAsync(rules);
            (ClusterState before, IStateCapture saved) = (server.Store.Current, server.Store.Capture());
            string request = await SendAsync(secret);
            if (server.Store.Current == before) continue;
            var change = new StateChange(before, server.Store.Current, TestAuthorizers.Create(rules));
            string[] wrong = [.. change.Unauthorized, .. FindChangesInOtherTables(saved, server.Store.Capture())];
            Assert.True(wrong.Length == 0, $"step {step}: {request}\nwith {rules}changed\n{string.Join('\n', wrong)}");
            changedTables.UnionWith(change.Rows.Select(static row => row.Split(' ')[0]));
        }

        Assert.Equal(s_tables, changedTables);

        async Task<string> SendAsync(string token)
        {
            string description = await writes.SendAsync(server.PortServices, token);
            await server.Coordinates.FlushAsync();
            return description;
        }
    }

    [Fact]
    public async Task Every_other_write_needs_a_permission_on_the_whole_cluster()
    {
        await using TestServer server = await TestServer.StartAsync();
        string[] resources = ["agent", "event", "key", "node", "query", "session"];
        Authorizer widest = TestAuthorizers.Create(
            string.Concat(resources.Select(static resource => $$"""{{resource}}_prefix "" { policy = "write" }""" + "\n"))
            + """service_prefix "" { policy = "write" intentions = "write" }""");
        MethodInfo allows = GetType().GetMethod(nameof(Allows), BindingFlags.NonPublic | BindingFlags.Static)!;
        ServiceMethod[] others =
        [
            .. (from type in typeof(KvsMethods).Assembly.GetTypes()
                where type.Namespace == typeof(KvsMethods).Namespace
                from field in type.GetFields(BindingFlags.Public | BindingFlags.Static)
                where field.FieldType.IsAssignableTo(typeof(ServiceMethod))
                select (ServiceMethod)field.GetValue(null)!)
                .Where(static method => method.IsWrite)
                .Except(new RandomWrites(() => server.Store.Current, new Random(0)).Methods).Except(s_exempt.Keys),
        ];
        Assert.Contains(AclTokenMethods.Set, others);
        Assert.Empty(
            from method in others
            where (bool)allows.MakeGenericMethod(method.GetType().GenericTypeArguments).Invoke(null, [method, widest])!
            select $"add {method.Name} to {nameof(RandomWrites)}");
    }

    private static bool Allows<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, Authorizer authorizer)
    {
        var emptyMap = new MsgPackReader([0x80]);
        return method.Access.Allows?.Invoke(authorizer, method.ReadRequest(ref emptyMap)) ?? true;
    }

    private static ScratchState Restore(IStateCapture capture)
    {
        using var stream = new MemoryStream();
        capture.WriteTo(stream, CancellationToken.None);
        stream.Position = 0;
        return ScratchState.Restore(stream);
    }

    /// <summary>Returns the changes outside the tables that <see cref="StateChange"/> reads. Key history counts as a table of keys.</summary>
    private static IEnumerable<string> FindChangesInOtherTables(IStateCapture before, IStateCapture after) =>
        from difference in StateComparison.Compare(Restore(before), Restore(after), ignoreIndexes: true).Shown
        where !s_tables.Contains(difference.Record.Split(' ')[0]) && !difference.Record.StartsWith("KV ", StringComparison.Ordinal)
        select difference.Record;
}
