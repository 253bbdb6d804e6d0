using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Http;

/// <summary>Removes secrets from request targets, for logs and reports.</summary>
internal static partial class LogUrl
{
    private const int MaxLength = 4096;

    /// <summary>
    /// Hides token secrets, session IDs and prepared query IDs in the path and the query, also when they are escaped. A very long target
    /// is truncated.
    /// </summary>
    public static string Redact(string target)
    {
        int question = target.IndexOf('?');
        string path = question < 0 ? target : target[..question];
        string decoded = Uri.UnescapeDataString(path);
        string redacted = SecretInPath().Replace(decoded, "$1" + Secrets.Hidden);
        redacted = Secrets.Redact(redacted == decoded ? target : redacted + target[path.Length..]);
        return redacted.Length <= MaxLength ? redacted : redacted[..MaxLength] + "...";
    }

    /// <summary>Not anchored, because a target may be an absolute URL or contain repeated slashes.</summary>
    [GeneratedRegex(
        "(?<1>/v1/+(?:acl/+(?:create|update|destroy|info|clone|list)|session/+(?:destroy|info|renew))/+)[^/]+"
        + "|(?<1>/v1/+query/+)" + Secrets.UuidPattern)]
    private static partial Regex SecretInPath();
}
