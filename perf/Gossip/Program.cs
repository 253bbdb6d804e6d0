using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using Consul.Fast.Perf.Gossip.Members;
using Consul.Fast.Simulation.Tests.Gossip;

const int LargePool = 5000;
const string Usage = """
    Measures simulated pools and appends one line for each to a CSV file.

    usage: gossip FILE [-sizes=100,1000,10000] [-slow=PERCENT,...] [-lifeguard=on,off] [-runs=SEEDS] [-seconds=60]
           gossip members ADDRESS KEY        simulates members beside real agents, for perf/compare
    """;

if (args is ["members", string address, string key]) return await MembersRun.ExecuteAsync(IPAddress.Parse(address), key);

var settings = new Dictionary<string, string>(StringComparer.Ordinal);
foreach (string argument in args.Skip(1))
{
    string[] parts = argument.Split('=', 2);
    if (parts.Length < 2 || parts[0] is not ("-sizes" or "-slow" or "-lifeguard" or "-runs" or "-seconds")) return Reject(argument);
    settings[parts[0]] = parts[1];
}

if (args.Length == 0 || args[0].StartsWith('-')) return Reject("no file");
string path = args[0];
if (!File.Exists(path)) await File.WriteAllLinesAsync(path, [MeasurementPlan.CsvHeader]);
foreach (MeasurementPlan plan in Plans())
{
    Measure(path, plan);
    // Two pools of 10,000 nodes do not fit in memory together.
    GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
}

return 0;

static int Reject(string argument)
{
    Console.Error.WriteLine($"{argument}\n\n{Usage}");
    return 1;
}

[MethodImpl(MethodImplOptions.NoInlining)]
static void Measure(string path, MeasurementPlan plan) => File.AppendAllLines(path, [new Measurement(plan).Run()]);

IEnumerable<MeasurementPlan> Plans() =>
    from nodes in Numbers("-sizes", "100,1000,10000")
    from slow in Numbers("-slow", nodes < LargePool ? "0,1,5,10" : "0,0.1")
    from lifeguard in Words("-lifeguard", "on,off").Select(word => word == "on")
    from seed in Enumerable.Range(1, nodes < LargePool ? (int)Numbers("-runs", "5").Single() : 1)
    let duration = TimeSpan.FromSeconds(Numbers("-seconds", "60").Single())
    select new MeasurementPlan((int)nodes, lifeguard, slow, (ulong)seed, duration);

double[] Numbers(string setting, string otherwise) =>
    [.. Words(setting, otherwise).Select(text => double.Parse(text, CultureInfo.InvariantCulture))];

string[] Words(string setting, string otherwise) => settings.GetValueOrDefault(setting, otherwise).Split(',');
