using System.Globalization;
using Consul.Fast.Storage.Import.Core;

namespace Consul.Fast.Daemon.Pools;

/// <summary>A server's part in the import of Consul's data directories. The values are the letters of the gossip tag.</summary>
internal enum ImportRole
{
    /// <summary>The server is a voter in its Consul log, and may import that log. The position is the end of the log.</summary>
    Candidate = 'c',

    /// <summary>The server is not a voter in its Consul log. The position covers every entry of that log that may be committed.</summary>
    Observer = 'o',

    /// <summary>The server has decided to import, and is storing the state. The position is the end of its log.</summary>
    Importer = 'i',

    /// <summary>The server has joined an imported cluster before, but has none of its data. The position is the imported one.</summary>
    Returning = 'r',

    /// <summary>The server belongs to an imported cluster. The position is the imported one.</summary>
    Member = 'm',
}

/// <summary>The gossip tag of a server that has started on a Consul server's data directory.</summary>
internal readonly record struct ImportTag(ImportRole Role, ConsulPosition Position)
{
    public const string Key = "cf_import";

    /// <summary>A part of the error with which a waiting server rejects requests. <c>doctor</c> searches for it.</summary>
    public const string WaitingText = "is waiting for the import of Consul's data";

    public static bool IsWaiting(string error) => error.Contains(WaitingText, StringComparison.Ordinal);

    /// <summary>Returns null if the text is not a tag. Later versions may append fields.</summary>
    public static ImportTag? Parse(string text) =>
        text.Split(',') is [[char letter], string term, string index, string snapshot, ..] && Enum.IsDefined((ImportRole)letter)
        && TryParse(term, out ulong t) && TryParse(index, out ulong i) && TryParse(snapshot, out ulong s)
            ? new ImportTag((ImportRole)letter, new ConsulPosition(t, i, s)) : null;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{(char)Role},{Position.Term},{Position.Index},{Position.SnapshotIndex}");

    private static bool TryParse(string text, out ulong number) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
