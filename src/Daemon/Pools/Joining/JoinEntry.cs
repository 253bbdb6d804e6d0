using System.Text;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// A cloud auto-join entry: <c>provider=NAME</c> with <c>key=value</c> settings, or <c>exec=</c> with a command. The settings may hold
/// credentials, so errors never contain a value or an unknown key.
/// </summary>
internal sealed class JoinEntry
{
    /// <summary>The <see cref="Provider"/> of an <c>exec=</c> entry.</summary>
    public const string Exec = "exec";

    private static readonly string[] s_supported = ["aws", "azure", "digitalocean", "gce", "k8s"];

    private static readonly string[] s_unsupported =
        ["aliyun", "linode", "mdns", "os", "packet", "scaleway", "softlayer", "tencentcloud", "triton", "vsphere"];

    /// <summary>The keys that a syntax error may name. Any other word could be part of a secret that lacks its quotes.</summary>
    private static readonly string[] s_knownKeys =
    [
        "provider", "endpoint", "region", "tag_key", "tag_name", "tag_value", "addr_type", "access_key_id", "secret_access_key",
        "session_token", "service", "ecs_cluster", "ecs_family", "kubeconfig", "namespace", "label_selector", "field_selector",
        "host_network", "project_name", "zone_pattern", "credentials_file", "label_key", "label_value", "tenant_id", "client_id",
        "subscription_id", "resource_group", "vm_scale_set", "api_token",
    ];

    private readonly Dictionary<string, string> _settings = new(StringComparer.Ordinal);

    private JoinEntry()
    {
    }

    public string Provider { get; private set; } = "";

    /// <summary>The program and arguments of an <c>exec=</c> entry.</summary>
    public IReadOnlyList<string> Command { get; private set; } = [];

    /// <summary>Why the entry cannot be resolved; null if it can.</summary>
    public string? Error { get; private set; }

    /// <summary>Whether the syntax is invalid, in which case values cannot be told from keys.</summary>
    public bool IsMalformed { get; private set; }

    /// <summary>The value of a setting; empty if it is not set.</summary>
    public string this[string key] => _settings.GetValueOrDefault(key, "");

    /// <summary>Returns null for a plain address.</summary>
    public static JoinEntry? Parse(string text)
    {
        if (!Secrets.HasJoinSettings(text)) return null;
        if (Secrets.SplitJoinCommand(text) is { } words)
            return new JoinEntry { Provider = Exec, Command = words, Error = words is [] ? "discover: exec: missing value" : null };

        var entry = new JoinEntry();
        string? error = entry.ReadSettings(text);
        entry.IsMalformed = error is not null;
        entry.Provider = entry["provider"];
        error ??= CheckProvider(entry.Provider);
        entry.Error = error is null ? null : $"discover: {error}";
        return entry;
    }

    private static string? CheckProvider(string name) =>
        name.Length == 0 ? "no provider"
        : s_supported.Contains(name) ? null
        : s_unsupported.Contains(name) ? $"provider {name} is not supported, write addresses or a DNS name instead"
        : $"unknown provider {(name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_') ? name : "hidden")}";

    private string? ReadSettings(ReadOnlySpan<char> rest)
    {
        string key = "";
        while (!(rest = rest.TrimStart()).IsEmpty)
        {
            if (rest[0] == '=')
            {
                string shown = s_knownKeys.Contains(key) ? key : "key";
                return Describe(key, $"- equals in key's value, enclosing double-quote needed {shown}=\"value-with-=-symbol\"");
            }

            if (ReadWord(ref rest, out key) is { } keyError) return keyError;
            if (_settings.ContainsKey(key)) return Describe(key, "duplicate key");
            if ((rest = rest.TrimStart()) is not ['=', ..]) return Describe(key, "missing '='");
            if ((rest = rest[1..].TrimStart()) is [] or ['=', ..]) return Describe(key, "missing value");
            if (ReadWord(ref rest, out string value) is { } valueError) return Describe(key, valueError);
            _settings[key] = value;
        }

        return null;
    }

    private static string Describe(string key, string problem) => s_knownKeys.Contains(key) ? $"{key}: {problem}" : problem;

    /// <summary>Reads a bare or double-quoted word. Returns the error, or null on success.</summary>
    private static string? ReadWord(ref ReadOnlySpan<char> rest, out string word)
    {
        word = "";
        if (rest[0] != '"')
        {
            int length = 0;
            while (length < rest.Length && rest[length] != '=' && !char.IsWhiteSpace(rest[length])) length++;
            word = rest[..length].ToString();
            rest = rest[length..];
            return null;
        }

        var content = new StringBuilder();
        for (int i = 1; i < rest.Length; i++)
        {
            if (rest[i] == '"')
            {
                rest = rest[(i + 1)..];
                return GoUnquote.TryUnquote(content.ToString(), out word) ? null : "invalid syntax";
            }

            content.Append(rest[i]);
            if (rest[i] != '\\') continue;
            if (++i == rest.Length) return "unterminated escape sequence";
            // GoUnquote has no escape for the quote itself.
            if (rest[i] == '"') content.Append("x22");
            else content.Append(rest[i]);
        }

        return "unbalanced quotes";
    }
}
