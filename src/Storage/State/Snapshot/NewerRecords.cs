using System.Globalization;
using System.Text;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Handles snapshot records written by newer Consul versions. Records of unsupported features are skipped and counted; any other unknown
/// record fails the restore.
/// </summary>
internal sealed class NewerRecords
{
    private const int FirstEnterprise = 64;

    private readonly Dictionary<string, int> _skipped = [];

    /// <summary>Describes the skipped records, one sentence per kind.</summary>
    public IReadOnlyList<string> Skipped => [.. _skipped.Select(static kind =>
        kind.Key.Replace("{count}", kind.Value.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal))];

    /// <summary>
    /// Returns whether Consul 1.13 or later encoded a registration. It writes an empty peer name, which every release of Consul.Fast omits.
    /// </summary>
    public static bool IsRegistrationOfConsul(ReadOnlySpan<byte> encoded) =>
        TryFind(encoded, "PeerName"u8, out MsgPackReader peer) && peer.ReadBytesInPlace(out _).IsEmpty && !peer.Failed;

    /// <summary>Skips a record of an unknown type, if that is safe.</summary>
    /// <returns>The reason the record cannot be skipped, or null.</returns>
    public string? TrySkip(CommandType type, ReadOnlySpan<byte> encoded)
    {
        switch ((int)type)
        {
            case 42:
                return SkipResource(encoded);
            case 45:
                return Skip("skipped the feature gates: not supported");
            case >= FirstEnterprise:
                return $"msg type <{(int)type}> is a Consul Enterprise log entry. Consul CE cannot restore it";
            default:
                return $"Unrecognized msg type {(int)type}";
        }
    }

    /// <summary>Returns whether a record of a known type must be skipped because its content is unsupported.</summary>
    public bool Skips(CommandType type, ReadOnlySpan<byte> encoded)
    {
        switch (type)
        {
            case CommandType.ConfigEntry:
                return SkipsConfigEntry(encoded);
            case CommandType.AclTokenSet or CommandType.AclRoleSet when TryFind(encoded, "TemplatedPolicies"u8, out MsgPackReader policies):
                ReportMissingPermissions(type, encoded, policies);
                return false;
            // Skip a secret that only the source cluster used.
            case CommandType.SystemMetadata when TryFind(encoded, "Key"u8, out MsgPackReader key):
                return key.ReadString() == "server-management-token";
            default:
                return false;
        }
    }

    /// <summary>Skipping the resources of the v2 catalog would lose services.</summary>
    private string? SkipResource(ReadOnlySpan<byte> encoded)
    {
        // A protobuf message: field 1 is the ID, whose field 3 is the type, which has the group in field 1 and the kind in field 3.
        ReadOnlySpan<byte> type = FindField(FindField(new MsgPackReader(encoded).ReadBytesInPlace(out _), 1), 3);
        (string group, string kind) = (Encoding.UTF8.GetString(FindField(type, 1)), Encoding.UTF8.GetString(FindField(type, 3)));
        return group switch
        {
            "" => "a record of type 42 cannot be decoded",
            "catalog" => "this snapshot holds a v2 catalog, which is not supported",
            _ => Skip($"skipped {{count}} resources of the type {group}.{kind}: not supported"),
        };
    }

    /// <summary>Returns a string or message field of a protobuf message; empty if the field is missing or malformed.</summary>
    private static ReadOnlySpan<byte> FindField(ReadOnlySpan<byte> message, int number)
    {
        var reader = new ProtobufReader(message);
        for (int tag = reader.ReadTag(); tag != 0; tag = reader.ReadTag())
        {
            if (tag == number) return reader.ReadBytes();
            reader.Skip();
        }

        return default;
    }

    private bool SkipsConfigEntry(ReadOnlySpan<byte> encoded)
    {
        var outer = new MsgPackReader(encoded);
        ReadOnlySpan<byte> wrapped = outer.ReadBytesInPlace(out _);
        var reader = new MsgPackReader(wrapped);
        string kind = reader.ReadString();
        if (reader.Failed || ConfigEntryRules.LaterKind(kind) is null) return false;
        string name = TryFind(wrapped[reader.Consumed..], "Entry"u8, out MsgPackReader entry) ? GetText(ref entry, "Name"u8) : "";
        Skip($"skipped config entry {kind}/{name}: kind not supported");
        return true;
    }

    /// <summary>Reports a token's or role's unsupported templated policies. The object is restored, but grants fewer permissions.</summary>
    private void ReportMissingPermissions(CommandType type, ReadOnlySpan<byte> encoded, MsgPackReader policies)
    {
        bool isToken = type == CommandType.AclTokenSet;
        string owner = TryFind(encoded, isToken ? "AccessorID"u8 : "Name"u8, out MsgPackReader id) ? id.ReadString() : "";
        for (int left = policies.ReadArrayHeader(); left > 0 && !policies.Failed; left--)
        {
            string template = GetText(ref policies, "TemplateName"u8);
            if (AclTemplate.Find(template) is not null) continue;
            Skip($"{(isToken ? "token" : "role")} {owner}: templated policy {template} not supported, its permissions are missing");
        }
    }

    /// <summary>Counts a skipped record.</summary>
    /// <param name="kind">The sentence that reports it, in which <c>{count}</c> stands for the number of such records.</param>
    /// <returns>Always null, which means no error.</returns>
    public string? Skip(string kind)
    {
        _skipped[kind] = _skipped.GetValueOrDefault(kind) + 1;
        return null;
    }

    /// <summary>Finds the value of a field. A byte search first rules out most records without parsing them.</summary>
    private static bool TryFind(ReadOnlySpan<byte> encoded, ReadOnlySpan<byte> field, out MsgPackReader value)
    {
        value = new MsgPackReader(encoded);
        if (encoded.IndexOf(field) < 0) return false;
        for (int left = value.ReadMapHeader(); left > 0 && !value.Failed; left--)
        {
            if (value.ReadKey().SequenceEqual(field)) return true;
            value.Skip();
        }

        return false;
    }

    /// <summary>Reads the next map and returns the value of one of its string fields.</summary>
    private static string GetText(ref MsgPackReader reader, ReadOnlySpan<byte> field)
    {
        string text = "";
        for (int left = reader.ReadMapHeader(); left > 0 && !reader.Failed; left--)
        {
            if (reader.ReadKey().SequenceEqual(field)) text = Encoding.UTF8.GetString(reader.ReadBytesInPlace(out _));
            else reader.Skip();
        }

        return text;
    }
}
