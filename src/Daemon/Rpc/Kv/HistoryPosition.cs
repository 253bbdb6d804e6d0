using System.Globalization;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>A point in the history of a key or prefix, as a user names it. With no property set, it is <see cref="Previous"/>.</summary>
internal readonly record struct HistoryPosition
{
    /// <summary>Names the state before the last change.</summary>
    public const string Previous = "previous";

    /// <summary>Lists the accepted forms, for error messages and help.</summary>
    public const string Forms =
        "an index, before:INDEX, previous, a duration such as 10m, or a time such as 2026-01-31T09:30:00Z, with a zone";

    /// <summary>The HTTP response header with the index that a position named.</summary>
    public const string IndexHeader = "X-Consul-At-Index";

    private const string BeforePrefix = "before:";

    /// <summary>The Raft index; 0 if only a server can find it.</summary>
    public ulong Index { get; private init; }

    public bool IsDuration => AgeNs > 0;

    /// <summary>How long ago, by the clock of the server that finds the index.</summary>
    private long AgeNs { get; init; }

    private GoTime? Time { get; init; }

    public static bool TryParse(string text, out HistoryPosition position)
    {
        position = default;
        bool isBefore = text.StartsWith(BeforePrefix, StringComparison.Ordinal);
        ReadOnlySpan<char> digits = text.AsSpan(isBefore ? BeforePrefix.Length : 0);
        if (ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index))
            position = new() { Index = isBefore && index > 0 ? index - 1 : index };
        else if (GoDuration.TryParse(text, out long ageNs, out _) && ageNs > 0) position = new() { AgeNs = ageNs };
        // An unescaped plus sign in a query string arrives as a space.
        else if (GoTime.TryParse(text.Replace(' ', '+'), out GoTime time)) position = new() { Time = time };
        return position != default || text == Previous;
    }

    /// <summary>Returns the time that the position names, or null if it names none.</summary>
    public GoTime? GetTime(GoTime now) => IsDuration ? now.AddNanoseconds(-AgeNs) : Time;
}
