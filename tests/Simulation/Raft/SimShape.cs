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
    public static readonly string[] All = ["1+0", "3+0", "5+0", "2+2m", "3+2m", "3+0x", "3+0r"];

    /// <summary>The shapes to run: those in the <c>RAFT_SHAPE</c> environment variable, or all by default.</summary>
    public static string[] Chosen => Environment.GetEnvironmentVariable("RAFT_SHAPE") is { Length: > 0 } some ? some.Split(',') : All;

    public int Servers => Voters + Spares;

    /// <summary>Returns the shape's name for reports, in the format that <see cref="Parse"/> accepts.</summary>
    public override string ToString() => $"{Voters}+{Spares}{(ChangesMembers ? "m" : "")}{(IsMixed ? "x" : "")}{(Restores ? "r" : "")}";

    /// <summary>Parses a shape such as <c>3+2m</c>: voters, spares, and one letter per enabled feature.</summary>
    public static SimShape Parse(string text)
    {
        string[] counts = text.TrimEnd('m', 'x', 'r').Split('+');
        return new SimShape(int.Parse(counts[0]), int.Parse(counts[1]), text.Contains('m'), text.Contains('x'), text.Contains('r'));
    }
}
