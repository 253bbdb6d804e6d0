namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The keys that a run rewrites. Every server holds them in memory, so their total size is bounded.</summary>
/// <param name="Folders">One for each connection, or fewer, which the connections then share.</param>
/// <param name="Digits">The number of digits that vary in the names of a folder's keys.</param>
internal readonly record struct KeySpace(int Folders, int Digits)
{
    public const int BytesMax = 16 << 20, DigitsMax = 2;

    /// <summary>A server's memory for a key without its value.</summary>
    private const int KeyBytes = 256;

    public int Keys => Folders * (int)Math.Pow(10, Digits);

    public bool IsReduced => Digits < DigitsMax;

    /// <summary>Returns 100, 10 or 1 keys for each connection, or as many shared keys as fit.</summary>
    public static KeySpace Fit(int connections, int valueSize)
    {
        int keysMax = BytesMax / (KeyBytes + valueSize);
        var space = new KeySpace(Math.Min(connections, keysMax), DigitsMax);
        while (space.Keys > keysMax) space = space with { Digits = space.Digits - 1 };
        return space;
    }
}
