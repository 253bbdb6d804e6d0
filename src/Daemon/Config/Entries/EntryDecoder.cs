using System.Diagnostics.CodeAnalysis;
using System.Text;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Config.Entries;

/// <summary>Decodes a config entry from JSON or HCL. Never throws.</summary>
internal static class EntryDecoder
{
    private const string OneEntryPerFile = "put each config entry into a file of its own";

    /// <summary>Parses and decodes a file or a response.</summary>
    public static bool TryParse(
        ReadOnlyMemory<byte> content, EntryAuthor author, [NotNullWhen(true)] out IConfigEntry? entry, out string error)
    {
        entry = null;
        if (!FileSource.TryParseRaw(Encoding.UTF8.GetString(content.Span), json: false, out ConfigObject written, out error))
        {
            if (content.Span.TrimStart(" \t\r\n"u8) is [(byte)'[', ..]) error = $"the input is a list; {OneEntryPerFile}";
            return false;
        }

        error = FindSecondEntry(written, "Kind") ?? FindSecondEntry(written, "Name") ?? "";
        return error.Length == 0 && TryDecode(written, author, out entry, out error);
    }

    /// <param name="written">The parsed input, with the keys as written.</param>
    /// <param name="error">The error message if decoding fails.</param>
    public static bool TryDecode(ConfigObject written, EntryAuthor author, [NotNullWhen(true)] out IConfigEntry? entry, out string error)
    {
        entry = null;
        error = "Payload does not contain a kind/Kind key at the top level";
        string key = written.Has("Kind") ? "Kind" : "kind";
        if (!written.Has(key)) return false;
        error = "Kind value in payload is not a string";
        if (written[key] is not string kind) return false;
        error = ConfigEntryRules.InvalidKind(kind);
        if (EntryReaders.Find(kind) is not { } read) return false;
        var errors = new EntryErrors(kind, author);
        IConfigEntry found = EntryFields.Read(written, "", errors, read);
        error = errors.Text ?? "";
        if (error.Length > 0) return false;
        entry = found;
        return true;
    }

    /// <summary>Two entries in one HCL file parse as one, in which the later values replace the earlier ones.</summary>
    private static string? FindSecondEntry(ConfigObject written, string key) => written.Replaced.Concat(written.Pairs)
        .Where(pair => pair.Key.Equals(key, StringComparison.OrdinalIgnoreCase)).Select(static pair => pair.Value).OfType<string>()
        .Distinct().ToArray() is [string first, string second, ..]
        ? $"{key} is both {GoText.Quote(first)} and {GoText.Quote(second)}; {OneEntryPerFile}" : null;
}
