using Consul.Fast.Consensus;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>The cluster topology and features of a simulation run.</summary>
/// <param name="Voters">The number of servers in the initial configuration.</param>
/// <param name="Spares">The number of servers that may be added later.</param>
/// <param name="ChangesMembers">Whether servers are added, removed, promoted, demoted and moved to new addresses.</param>
/// <param name="IsMixed">Whether every second server lacks pre-vote support, like other Raft implementations.</param>
/// <param name="Restores">Whether an operator restores snapshots.</param>
internal sealed record SimShape(int Voters, int Spares = 0, bool ChangesMembers = false, bool IsMixed = false, bool Restores = false)
{
    /// <summary>The shapes that run by default.</summary>
    public static readonly string[] All =
        ["1+0", "3+0", "5+0", "2+2m", "3+2m", "3+0x", "3+0r", "3+0as", "5+0a", "5+0ao", "3+0xds", "5+0d", "3+0w", "5+0w", "3+0aw"];

    /// <summary>The shapes to run: those in the <c>RAFT_SHAPE</c> environment variable, or all by default.</summary>
    public static string[] Chosen => Environment.GetEnvironmentVariable("RAFT_SHAPE") is { Length: > 0 } some ? some.Split(',') : All;

    /// <summary>Whether servers take over and exchange addresses, and learn each other's addresses late.</summary>
    public bool ReusesAddresses { get; init; }

    /// <summary>Whether every server accepts requests that are meant for another, as Consul and earlier releases do.</summary>
    public bool HasOlderPeers { get; init; }

    /// <summary>Whether disks are lost, or return to an earlier copy.</summary>
    public bool LosesDisks { get; init; }

    /// <summary>Whether disks are wiped, also if only one other server has the committed entries.</summary>
    public bool WipesDisks { get; init; }

    /// <summary>Whether servers decline leadership, as they do before a planned stop.</summary>
    public bool HasStoppingServers { get; init; }

    /// <summary>The timeouts, which are not a part of the shape's name.</summary>
    public RaftTimings Timings { get; init; } = new(
        TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), TimeSpan.FromMilliseconds(500), TimeSpan.FromMilliseconds(50));

    public int Servers => Voters + Spares;

    /// <summary>Returns the shape's name for reports, in the format that <see cref="Parse"/> accepts.</summary>
    public override string ToString() => $"{Voters}+{Spares}{(ChangesMembers ? "m" : "")}{(IsMixed ? "x" : "")}{(Restores ? "r" : "")}"
        + $"{(ReusesAddresses ? "a" : "")}{(HasOlderPeers ? "o" : "")}{(LosesDisks ? "d" : "")}{(WipesDisks ? "w" : "")}"
        + (HasStoppingServers ? "s" : "");

    /// <summary>Parses a shape such as <c>3+2m</c>: voters, spares, and one letter per enabled feature.</summary>
    public static SimShape Parse(string text)
    {
        string[] counts = text.TrimEnd('m', 'x', 'r', 'a', 'o', 'd', 'w', 's').Split('+');
        return new SimShape(int.Parse(counts[0]), int.Parse(counts[1]), text.Contains('m'), text.Contains('x'), text.Contains('r'))
        {
            ReusesAddresses = text.Contains('a'),
            HasOlderPeers = text.Contains('o'),
            LosesDisks = text.Contains('d'),
            WipesDisks = text.Contains('w'),
            HasStoppingServers = text.Contains('s'),
        };
    }
}
