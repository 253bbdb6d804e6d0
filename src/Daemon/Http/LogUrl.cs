using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Http;

/// <summary>Removes secrets from request targets, for logs and reports.</summary>
internal static partial class LogUrl
{
    private const int MaxLength = 4096;

    private const string AgentTokenKinds =
        "default|agent|agent_master|agent_recovery|replication|dns|config_file_service_registration|acl_(?:[a-z_]+_)?token";

    /// <summary>
    /// Hides token secrets, session IDs and prepared query IDs in the path and the query, also when they are escaped. The IDs of ACL
    /// objects are shortened, because callers confuse them with secrets. A very long target is truncated.
    /// </summary>
    public static string Redact(string target)
    {
        int question = target.IndexOf('?');
        string path = question < 0 ? target : target[..question];
        string decoded = Uri.UnescapeDataString(path);
        string redacted = SecretInPath().Replace(decoded, "$1" + Secrets.Hidden);
        bool isAcl = AclPath().IsMatch(decoded);
        redacted = Secrets.Redact(redacted == decoded && !isAcl ? target : redacted + target[path.Length..]);
        if (isAcl) redacted = Uuid().Replace(redacted, static id => Secrets.ShortenId(id.Value));
        return redacted.Length <= MaxLength ? redacted : redacted[..MaxLength] + "...";
    }

    /// <summary>Hides what an error repeats of the hidden parts of its request's target.</summary>
    /// <param name="redacted">The result of <see cref="Redact"/> for the target.</param>
    public static string RedactError(string error, string target, string redacted)
    {
        if (redacted == target) return error;
        string decoded = Uri.UnescapeDataString(target);
        if (SecretInPath().Match(decoded.Split('?')[0]) is { Success: true } found)
            error = error.Replace(GoText.Quote(found.Value[found.Groups[1].Length..]), Secrets.Hidden, StringComparison.Ordinal);
        return Uuid().Replace(error, id => IsIn(decoded, id) && !IsIn(redacted, id) ? Secrets.ShortenId(id.Value) : id.Value);

        static bool IsIn(string text, Match id) => text.Contains(id.Value, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>
    /// Also matches text that cannot be the ID or the name that a route expects. Not anchored, because a target may be an absolute URL or
    /// contain repeated slashes.
    /// </summary>
    [GeneratedRegex(
        "(?<1>/v1/+(?:acl/+(?:create|update|destroy|info|clone|list)|session/+(?:destroy|info|renew))/+)[^/]+"
        + "|(?<1>/v1/+query/+)" + Secrets.UuidPattern
        + "|(?<1>/v1/+acl/+(?:token|policy|role|binding-rule|rules/+translate)/+)(?!(?:self|name|" + Secrets.UuidPattern + ")(?:/|$))[^/]+"
        + "|(?<1>/v1/+agent/+token/+)(?!(?:" + AgentTokenKinds + ")$)[^/]+")]
    private static partial Regex SecretInPath();

    [GeneratedRegex("/v1/+acl/")]
    private static partial Regex AclPath();

    [GeneratedRegex(Secrets.UuidPattern)]
    private static partial Regex Uuid();
}
