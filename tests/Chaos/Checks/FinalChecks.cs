using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Chaos.Tests.Load;
using Consul.Fast.Tests.Harness;
using Consul.Fast.Tests.Harness.History;

namespace Consul.Fast.Chaos.Tests.Checks;

/// <summary>The invariants that must hold after all faults are healed.</summary>
internal static class FinalChecks
{
    private const int FinalReader = 99;
    private static readonly TimeSpan s_healing = TimeSpan.FromSeconds(60);
    private static readonly string[] s_crashes = ["Unhandled", "Exception", "panic: ", "   at Consul.Fast", "fatal error", "Process terminated"];

    /// <summary>Heals all faults, waits for the clients to make progress, stops them, and verifies the responses they recorded.</summary>
    public static async Task AllWell(LabCluster cluster, ClientLoad load)
    {
        cluster.HealAll();
        await cluster.WaitForLeader(deadline: s_healing);
        int before = load.Records.CompletedWrites;
        await Until.True(() => load.Records.CompletedWrites > before + 100, "clients are served after all faults");
        await load.StopAsync();
        await Converged(cluster);
        await EverythingIsThere([.. cluster.Servers.Select(static server => server.Http)], load, cluster.TestJournal);
        LogsAreClean(cluster.Servers);
    }

    /// <summary>Waits until there is one leader, all other servers follow it, and all have the same applied index and state.</summary>
    public static async Task Converged(LabCluster cluster)
    {
        string difference = "";
        try
        {
            await cluster.WaitForVoters(s_healing);
            await Until.True(
                async () => (difference = await Difference(cluster)).Length == 0, "all servers are alike", s_healing);
        }
        catch (TimeoutException ex)
        {
            string states = string.Join('\n', (await States(cluster)).Select((state, index) => $"{cluster.Servers[index].Name}: {state}"));
            throw new TimeoutException($"{ex.Message}\n{difference}\n{states}", ex);
        }

        foreach (RaftState? state in await States(cluster)) cluster.TestJournal.Note($"at last: {state}");
    }

    /// <summary>Asserts that no server logged a crash and that every server that should be running is running.</summary>
    public static void LogsAreClean(IReadOnlyList<LabServer> servers)
    {
        foreach (LabServer server in servers)
        {
            string[] lines =
            [
                .. File.ReadLines(server.LogFile).Where(IsOfACrash).Take(10),
            ];
            Assert.True(lines.Length == 0, $"{server.Name} printed:\n{string.Join('\n', lines)}");
        }

        Assert.Empty(servers.Where(static server => server.IsMeantToRun && server.HasEnded).Select(static server => server.Name));
    }

    private static bool IsOfACrash(string line) => s_crashes.Any(sign => line.Contains(sign, StringComparison.Ordinal));

    private static Task<RaftState?[]> States(LabCluster cluster) =>
        Task.WhenAll(cluster.Servers.Select(static server => server.RaftAsync()));

    /// <summary>Describes the first difference between the servers, or returns an empty string if there is none.</summary>
    private static async Task<string> Difference(LabCluster cluster)
    {
        RaftState?[] states = await States(cluster);
        if (states.Any(static state => state is null)) return "not all answer";
        if (states.Count(static state => state!.IsLeader) != 1) return "not exactly one leads";
        if (states.Select(static state => state!.Term).Distinct().Count() != 1) return "terms differ";
        if (!states.All(static state => state!.IsSettled)) return "not all is applied";
        if (states.Select(static state => state!.Applied).Distinct().Count() != 1) return "indexes differ";
        foreach (string path in (string[])["/v1/kv/?recurse&stale", "/v1/catalog/nodes?stale", "/v1/session/list?stale"])
        {
            Reply[] replies = await Task.WhenAll(cluster.Servers.Select(server => server.Http.Get(path)));
            if (replies.Any(static reply => reply.Response is not { Status: 200 or 404 })) return $"{path}: not all answer: {replies.First(r => !r.Is(200))}";
            int different = Array.FindIndex(replies, reply => reply.Response!.Text != replies[0].Response!.Text);
            if (different > 0) return $"{path}: {cluster.Servers[different].Name} differs from {cluster.Servers[0].Name}";
        }

        return "";
    }

    /// <summary>Verifies the final state against the clients' records, and checks that their history is linearizable.</summary>
    /// <param name="servers">HTTP clients for the datacenter that the load ran against.</param>
    public static async Task EverythingIsThere(IReadOnlyList<LabHttp> servers, ClientLoad load, TestJournal testJournal)
    {
        LoadRecords records = load.Records;
        Dictionary<string, string> journal = KvListing.Read(await servers[0].Get($"/v1/kv/{Journal.Folder}?recurse"));
        AssertNoErrors("journal", records.Journal.FindErrors(journal));
        AssertNoErrors("loose reads", records.Loose.FindErrors());

        var reader = new RegisterClient(FinalReader, 0, servers, records, () => 0);
        for (int era = 0; era < load.Eras(); era++)
        {
            for (int key = 0; key < RegisterClient.KeyCount; key++)
            {
                await reader.Read(servers[key % servers.Count], RegisterClient.Key(era, key));
            }
        }

        IReadOnlyList<Operation> operations = records.History.Operations;
        HistoryCheck check = Linearizability.Check(operations);
        testJournal.Note(
            $"{operations.Count} operations on registers, {operations.Count(static each => each.IsUnknown)} of unknown outcome; "
            + $"{records.Journal.Acknowledged} keys in the journal; {check}");
        Assert.True(check.Verdict == Verdict.Linearizable, check.ToString());
    }

    private static void AssertNoErrors(string what, IEnumerable<string> errors)
    {
        string[] found = [.. errors];
        Assert.True(found.Length == 0, $"{what}: {found.Length} faults\n{string.Join('\n', found.Take(20))}");
    }
}
