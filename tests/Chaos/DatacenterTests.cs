using System.Globalization;
using Consul.Fast.Chaos.Tests.Checks;
using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Chaos.Tests.Load;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests;

/// <summary>
/// Three datacenters with two, one and one servers, connected by high-latency links. Clients access every datacenter through any agent
/// while agents are killed and links are cut. Two datacenters replicate keys from the first.
/// </summary>
public sealed class DatacenterTests(ITestOutputHelper output)
{
    private const string Shared = "shared/";
    private const int SharedKeys = 40;
    private const double LongestHold = 8;
    private static readonly int[] s_sizes = [2, 1, 1];
    private static readonly TimeSpan s_recoveryMax = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    [LabFact]
    public async Task Datacenters_serve_each_other_through_random_faults()
    {
        int seed = RunSettings.Seed;
        TimeSpan duration = RunSettings.Duration(runs: 1, usually: TimeSpan.FromSeconds(30));
        var journal = new TestJournal(output, "datacenters");
        await journal.RunAsync(async () =>
        {
            journal.Note(string.Create(CultureInfo.InvariantCulture, $"seed {seed}, {duration.TotalSeconds:F0} s"));
            using LabWan wan = await LabWan.StartAsync(s_sizes, journal);
            ClientLoad[] loads =
                [.. wan.Datacenters.Select((datacenter, index) => new ClientLoad(wan.Agents, journal, seed + index, datacenter, registerClients: 3))];
            using var stop = new CancellationTokenSource();
            Task copying = CopyAsync(wan, seed, stop.Token);
            await FaultsAsync(wan, loads, new Random(seed), duration);
            await wan.WaitForAllAsync(s_recoveryMax);
            await ProgressAsync(loads);
            foreach (ClientLoad load in loads) await load.StopAsync();
            await stop.CancelAsync();
            await copying;
            for (int index = 0; index < loads.Length; index++)
            {
                // Put the local agents first: the first agent lists the journal, which grows too large for the lab's WAN links.
                IEnumerable<LabServer> agents = wan.Agents.OrderBy(agent => wan.Locations[agent.Index] != index);
                LabHttp[] ways = [.. agents.Select(agent => new LabHttp(agent.Address, s_recoveryMax, wan.Datacenters[index]))];
                await FinalChecks.EverythingIsThere(ways, loads[index], journal);
                foreach (LabHttp way in ways) way.Dispose();
                loads[index].Dispose();
            }

            FinalChecks.LogsAreClean(wan.Agents);
        });
    }

    private static async Task FaultsAsync(LabWan wan, ClientLoad[] loads, Random random, TimeSpan duration)
    {
        TimeSpan end = wan.TestJournal.Now + duration;
        while (wan.TestJournal.Now < end)
        {
            LabServer victim = wan.Agents[random.Next(wan.Agents.Count)];
            int one = random.Next(wan.Datacenters.Count);
            int other = (one + 1 + random.Next(wan.Datacenters.Count - 1)) % wan.Datacenters.Count;
            int kind = random.Next(5);
            wan.TestJournal.Note(kind switch
            {
                0 => $"kill {victim.Name}",
                1 => $"terminate {victim.Name}",
                2 => $"pause {victim.Name}",
                3 => $"cut {wan.Datacenters[one]} from {wan.Datacenters[other]}",
                _ => $"cut {wan.Datacenters[one]} from all",
            });
            if (kind == 0) await victim.KillAsync();
            else if (kind == 1) await victim.TerminateAsync();
            else if (kind == 2) victim.Pause();
            else if (kind == 3) wan.Cut(one, other);
            else foreach (int each in Enumerable.Range(0, wan.Datacenters.Count).Where(each => each != one)) wan.Cut(one, each);
            await Task.Delay(TimeSpan.FromSeconds(0.5 + (random.NextDouble() * LongestHold)));
            if (kind <= 1) victim.Start();
            else if (kind == 2) victim.Continue();
            else wan.Network.HealAll();
            wan.TestJournal.Note("healed");
            await ProgressAsync(loads);
        }
    }

    private static async Task ProgressAsync(ClientLoad[] loads)
    {
        int[] before = [.. loads.Select(static load => load.Records.CompletedWrites)];
        for (int index = 0; index < loads.Length; index++)
        {
            await Until.True(() => loads[index].Records.CompletedWrites >= before[index] + 10, $"clients of dc{index + 1} are served", s_recoveryMax);
        }
    }

    /// <summary>Changes keys in the first datacenter until stopped, then waits until the replicas in the other datacenters match.</summary>
    private static async Task CopyAsync(LabWan wan, int seed, CancellationToken stop)
    {
        string source = wan.Datacenters[0];
        LabServer[] destinations = [.. wan.Agents.TakeLast(wan.Datacenters.Count - 1)];
        LabHttp[] agents = [.. destinations.Select(static server => new LabHttp(server.Address, s_timeout))];
        using var writer = new LabHttp(wan.Agents[^1].Address, s_timeout, source);
        using var end = new CancellationTokenSource();
        Task[] copies = [.. agents.Select(agent => new KeyReplicator(agent, source, Shared).RunAsync(end.Token))];
        var random = new Random(seed);
        for (int i = 0; !stop.IsCancellationRequested; i++)
        {
            string path = string.Create(CultureInfo.InvariantCulture, $"/v1/kv/{Shared}{random.Next(SharedKeys)}");
            await (random.Next(4) == 0 ? writer.Delete(path) : writer.Put(path, i.ToString(CultureInfo.InvariantCulture)));
            await Task.Delay(TimeSpan.FromMilliseconds(50), CancellationToken.None);
        }

        const string All = $"/v1/kv/{Shared}?recurse";
        Dictionary<string, string> original = KvListing.Read(await writer.Get(All));
        Assert.NotEmpty(original);
        foreach (LabHttp agent in agents)
        {
            await Until.True(
                async () => await agent.Get(All) is var copy && (copy.Is(200) || copy.Is(404)) && IsEqual(original, KvListing.Read(copy)),
                $"{agent.Address} has the {original.Count} keys of {source}", s_recoveryMax);
        }

        await end.CancelAsync();
        await Task.WhenAll(copies);
        foreach (LabHttp agent in agents) agent.Dispose();
    }

    private static bool IsEqual(Dictionary<string, string> one, Dictionary<string, string> other) =>
        one.Count == other.Count && one.All(pair => other.TryGetValue(pair.Key, out string? value) && value == pair.Value);
}
