using System.Globalization;
using System.Text.RegularExpressions;
using Consul.Fast.Cluster.Tests.Peering;

namespace Consul.Fast.Cluster.Tests.OddInput;

/// <summary>Whatever is accepted can be read, saved and restored.</summary>
public sealed partial class OddInputTests
{
    private const string SeedsVariable = "CONSUL_FAST_ODD_SEEDS";
    private const string AllowOddPaths = "-hcl=disable_http_unprintable_char_filter = true";

    public static TheoryData<int> Seeds => [.. Enumerable.Range(Samples.Seed, SeedCount)];

    private static int SeedCount => int.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? "1", CultureInfo.InvariantCulture);

    [Fact]
    public void Every_write_route_is_sent_or_exempt() => Assert.Empty(DocumentedRoute.All
        .Where(static route => route.Method != "GET")
        .Where(static route => !OddWrites.Requests.Any(request => Regex.IsMatch(request, $"^{route.Method} {route.Fill(_ => "<.+>")}$")))
        .Select(static route => route.ToString()).Except(Exemptions.Writes));

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task After_odd_writes_every_read_responds_and_a_snapshot_restores(int seed) => VirtualCluster.RunAsync(seed, async cluster =>
    {
        PeeredServer server = await PeeredServer.StartAsync(cluster, "west", AllowOddPaths);
        ClusterAgent client = await cluster.StartClientAsync([server.Agent], [.. PeeredServer.CreateFlags("west"), AllowOddPaths]);
        ClusterAgent[] agents = [server.Agent, client];
        var random = new Random(seed);
        List<string> problems = [];
        var writes = new OddWrites(random, problems);
        var reads = new ReadWalk(cluster, server, agents, writes, random);
        await writes.SendOrdinaryAsync(server.Api);

        foreach (string[] names in OddValues.Families)
        {
            await writes.SendOddAsync(agents, names);
            // Coordinates are stored every five seconds.
            await cluster.Delay(TimeSpan.FromSeconds(6));
            problems.AddRange(await reads.FindProblemsAsync(names));
            problems.AddRange(await RestoreCheck.CompareAsync(cluster, server.Agent));
        }

        (await server.Api.Put("/v1/snapshot", (await server.Api.Get("/v1/snapshot")).Expect(200).Body)).Expect(200);
        foreach (ClusterAgent agent in agents) await agent.StopAsync();
        foreach (ClusterAgent agent in agents) await agent.StartAsync();
        await cluster.PutAsync(client, "restarted", "yes");

        problems.AddRange(agents.SelectMany(static agent => LoggedException().Matches(agent.Log)).Select(static match => match.Value));
        if (problems.Count > 0)
            Assert.Fail(Shorten(string.Join('\n', [.. problems.Distinct(), "--- accepted writes", .. writes.Accepted])));
    });

    private static string Shorten(string report) => LongName().Replace(report, static name => $"w{{{name.Length}}}").Replace("\0", "\\0");

    [GeneratedRegex(@"^.*\n(   at .*\n)+", RegexOptions.Multiline)]
    private static partial Regex LoggedException();

    [GeneratedRegex("w{64,}")]
    private static partial Regex LongName();
}
