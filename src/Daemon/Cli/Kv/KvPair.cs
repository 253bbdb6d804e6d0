using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary>A KV entry as returned by the agent.</summary>
internal sealed record KvPair(string Key, ulong Flags, byte[] Value, ulong CreateIndex, ulong ModifyIndex, ulong LockIndex, string Session)
{
    private const int LabelWidth = 17;

    /// <summary>Empty if the key has no TTL, like <see cref="ExpiresAt"/>.</summary>
    public string Ttl { get; private init; } = "";

    public string ExpiresAt { get; private init; } = "";

    public static KvPair[] ReadAll(JsonElement entries) => [.. entries.Items().Select(Read)];

    private static KvPair Read(JsonElement entry) => new(
        entry.Text("Key"),
        entry.Number("Flags"),
        entry.Bytes("Value"),
        entry.Number("CreateIndex"),
        entry.Number("ModifyIndex"),
        entry.Number("LockIndex"),
        entry.Text("Session"))
    {
        Ttl = entry.Text("TTL"),
        ExpiresAt = entry.Text("ExpiresAt"),
    };

    /// <summary>Returns the value, either raw or base64-encoded.</summary>
    public byte[] Shown(bool base64) => base64 ? System.Text.Encoding.ASCII.GetBytes(Convert.ToBase64String(Value)) : Value;

    /// <summary>Formats the fields one per line, ending with the value's label. The caller then writes the value as bytes.</summary>
    public string DetailHead() =>
        Field("CreateIndex", CreateIndex.ToString()) + Field("Flags", Flags.ToString()) + Field("Key", TerminalText.Escape(Key))
        + Field("LockIndex", LockIndex.ToString()) + Field("ModifyIndex", ModifyIndex.ToString())
        + Field("Session", Session.Length == 0 ? "-" : Session)
        + (Ttl.Length == 0 ? "" : Field("TTL", Ttl) + Field("ExpiresAt", ExpiresAt))
        + (Value.Length == 0 ? "Value" : "Value".PadRight(LabelWidth));

    private static string Field(string label, string value) => $"{label.PadRight(LabelWidth)}{value}".TrimEnd() + "\n";
}
