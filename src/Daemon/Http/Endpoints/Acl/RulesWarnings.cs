using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Warns about the parts of submitted ACL rules that have no effect. The response body is unchanged, for compatibility with Consul's
/// clients.
/// </summary>
internal static class RulesWarnings
{
    /// <summary>Adds the warnings as response headers. Call it only after a successful write, when the caller is authorized.</summary>
    public static async ValueTask AddAsync(HttpExchange exchange, string rules, int syntax)
    {
        await ConnectionThread.LeaveAsync();
        if (RulesReview.Run(rules, syntax, isStored: true).Warnings is { Count: > 0 } warnings)
            exchange.Headers[RulesReview.Header] = warnings.Select(HeaderText.Clean).ToArray();
    }
}
