namespace Consul.Fast.Cluster.Tests.OddInput;

/// <summary>The contents of <c>exemptions.txt</c>.</summary>
internal static class Exemptions
{
    private static readonly ILookup<string, string> s_values = ReadLines("exemptions.txt")
        .Select(static line => line.Split(' ', 2)).ToLookup(static words => words[0], static words => words[1]);

    public static IEnumerable<string> Writes => s_values["write"];

    public static IEnumerable<string> Reads => s_values["read"];

    public static IEnumerable<string> Errors => s_values["error"];

    /// <summary>Reads a data file of this folder, with continued lines joined, and without comments.</summary>
    public static IEnumerable<string> ReadLines(string file) =>
        File.ReadAllText(Path.Combine(Checkout.Root(), "tests/Cluster/OddInput", file)).Replace("\n  ", "", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#');
}
