using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>The values that <c>init</c> writes and that a join token implies, in addition to the <see cref="Preset"/>.</summary>
internal static class SecuredSettings
{
    public const int HttpsPort = 8501;

    /// <summary>The values are typed like those of a decoded source.</summary>
    public static readonly IReadOnlyList<(string Path, object? Value)> All =
    [
        ("acl.default_policy", "deny"),
        ("acl.enable_token_persistence", true),
        ("acl.enabled", true),
        ("acl.restrict_escape_hatches", true),
        ("connect.enabled", true),
        ("ports.https", (long)HttpsPort),
        ("retry_interval", "5s"),
        ("verify_incoming_rpc", true),
        ("verify_outgoing", true),
        ("verify_server_hostname", true),
        ("xds.dynamic_updates", true),
    ];

    /// <summary>Returns the HCL for a key's value in this list or in the preset.</summary>
    public static string Format(string path)
    {
        object value = All.FirstOrDefault(setting => setting.Path == path).Value ?? Preset.GetValue(path);
        return value is string text ? GoText.Quote(text) : GoValueText.Format(value);
    }
}
