using System.Globalization;

namespace Consul.Fast.Daemon.Http;

/// <summary>The ID of a Server-Sent Event: an index, optionally followed by a hyphen and a view. <c>?index</c> accepts it too.</summary>
internal static class StreamEventId
{
    /// <summary>Does not allocate for an ID without a view.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out ulong index, out string view)
    {
        int hyphen = text.IndexOf('-');
        view = hyphen < 0 ? "" : text[(hyphen + 1)..].ToString();
        return ulong.TryParse(hyphen < 0 ? text : text[..hyphen], NumberStyles.None, CultureInfo.InvariantCulture, out index)
            && (hyphen < 0 || (view.Length > 0 && view.All(char.IsAsciiHexDigitLower)));
    }

    /// <summary>Returns <c>?view</c>, or else the view of an event ID in <c>?index</c>. Empty if there is neither.</summary>
    public static string FindView(QueryParameters query) =>
        query.Get("view") is { Length: > 0 } named ? named : TryParse(query.Get("index"), out _, out string view) ? view : "";
}
