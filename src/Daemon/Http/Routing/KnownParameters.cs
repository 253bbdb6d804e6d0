using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>
/// The query parameters that a kind of request uses. Any other parameter gets a warning instead of an error, because Consul and earlier
/// releases accept it. Checking a request without such a parameter does not allocate. Immutable.
/// </summary>
internal sealed class KnownParameters
{
    /// <summary>The parameters of every request.</summary>
    public static readonly KnownParameters Local = new(["token", "pretty", "ns", "partition", "peer", "sg", "sameness-group"], []);

    /// <summary>The parameters of a request that can go to another datacenter.</summary>
    public static readonly KnownParameters Forwarded = Local.With("dc", "datacenter");

    /// <summary>The parameters of a read with consistency modes.</summary>
    public static readonly KnownParameters Read = Forwarded.With("stale", "consistent", "leader", "max_stale");

    /// <summary>The parameters of a read that can also block.</summary>
    public static readonly KnownParameters BlockingRead = Read.With("index", "wait");

    private const int WarningsMax = 4;

    /// <summary>Shorter than a token, which a malformed URL can put in the place of a name.</summary>
    private const int QuotedLengthMax = 24;

    private readonly string[] _names;
    private readonly (string Name, string Text)[] _hints;

    private KnownParameters(string[] names, (string Name, string Text)[] hints) => (_names, _hints) = (names, hints);

    public KnownParameters With(params ReadOnlySpan<string> names) => new([.. _names, .. names], _hints);

    /// <summary>Adds advice to the warning about a parameter that this kind of request does not use.</summary>
    public KnownParameters WithHint(string name, string text) => new(_names, [.. _hints, (name, text)]);

    /// <summary>Adds a warning to the response for each parameter that has no effect.</summary>
    public void WarnAboutOthers(HttpExchange exchange)
    {
        QueryParameters query = exchange.Query;
        for (int i = 0, warnings = 0; i < query.Count && warnings < WarningsMax; i++)
        {
            if (query.IsAnyOf(i, _names)) continue;
            exchange.Warn(Describe(query.NameAt(i)));
            warnings++;
        }
    }

    /// <summary>
    /// Responds 400 and returns true if a parameter is a misspelling of a known one. For requests that would destroy data without it.
    /// </summary>
    public bool RejectsMisspelling(HttpExchange exchange)
    {
        QueryParameters query = exchange.Query;
        for (int i = 0; i < query.Count; i++)
        {
            if (query.IsAnyOf(i, _names) || FindSimilar(query.NameAt(i)) is not { } meant) continue;
            Reject(exchange, query.NameAt(i), meant);
            return true;
        }

        return false;
    }

    /// <summary>
    /// Responds 400 and returns true if a condition of a write is spelled in another case. Ignoring it would make the write unconditional.
    /// </summary>
    public static bool RejectsOtherCase(HttpExchange exchange, params ReadOnlySpan<string> conditions)
    {
        foreach (string condition in conditions)
        {
            if (exchange.Query.FindOtherCase(condition) is not { } name) continue;
            Reject(exchange, name, condition);
            return true;
        }

        return false;
    }

    private static void Reject(HttpExchange exchange, string name, string meant) =>
        exchange.BadRequest($"Invalid query parameter {Quote(name)}: did you mean {Quote(meant)}?");

    private static string Quote(string name) => GoText.Quote(name.Length > QuotedLengthMax ? name[..QuotedLengthMax] + "..." : name);

    private static string Fold(string name) => string.Concat(name.Where(static each => each is not ('-' or '_'))).ToLowerInvariant();

    private string Describe(string name)
    {
        string ignored = $"query parameter {Quote(name)} is ignored";
        if (FindSimilar(name) is { } meant) return $"{ignored}; did you mean {Quote(meant)}?";
        return Array.Find(_hints, hint => hint.Name == name).Text is { } advice ? $"{ignored}; {advice}" : ignored;
    }

    /// <summary>Returns the known name that differs only in case, hyphens and underscores, or null.</summary>
    private string? FindSimilar(string name)
    {
        string folded = Fold(name);
        return Array.Find(_names, known => Fold(known) == folded);
    }
}
