using Consul.Fast.Daemon.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <param name="Name"><c>LAN</c> or <c>WAN</c>.</param>
/// <param name="Addresses">The user-supplied addresses, with templates already evaluated.</param>
/// <param name="MaxAttempts">The maximum number of retries after the first attempt; 0 for unlimited.</param>
internal sealed record RetryJoinOptions(string Name, IReadOnlyList<string> Addresses, TimeSpan Interval, int MaxAttempts);

/// <summary>Attempts a join through one or more user-supplied addresses.</summary>
internal delegate Task<JoinOutcome> JoinAttempt(IReadOnlyList<string> addresses, CancellationToken cancellation);

/// <summary>Retries joining a pool until the join succeeds or the attempts are exhausted.</summary>
internal sealed class RetryJoin(RetryJoinOptions options, JoinAttempt join, TimeProvider time, ILogger logger)
{
    private const string ProviderMark = "provider=";

    private static readonly HashSet<string> Providers = new(StringComparer.Ordinal)
    {
        "aliyun", "aws", "azure", "digitalocean", "gce", "k8s", "linode", "mdns", "os", "packet", "scaleway", "softlayer",
        "tencentcloud", "triton", "vsphere",
    };

    /// <returns>Null if the pool was joined or there is nothing to join; otherwise the error, which is fatal to the agent.</returns>
    /// <exception cref="OperationCanceledException">The agent is shutting down.</exception>
    public async Task<string?> RunAsync(CancellationToken cancellation)
    {
        if (options.Addresses.Count == 0) return null;
        logger.JoiningCluster(options.Name);
        for (int attempt = 1; ; attempt++)
        {
            string[] addresses = [.. Discover()];
            JoinOutcome outcome = addresses.Length > 0
                ? await join(addresses, cancellation).ConfigureAwait(false)
                : JoinOutcome.Failed("No servers to join");
            if (outcome.Error is null)
            {
                logger.JoinCompleted(options.Name, outcome.Joined);
                return null;
            }

            if (options.MaxAttempts > 0 && attempt > options.MaxAttempts) return $"agent: max join {options.Name} retry exhausted, exiting";
            logger.JoinWillBeRetried(options.Name, options.Interval, outcome.Error);
            TimeSpan wait = options.Interval > TimeSpan.Zero ? options.Interval : TimeSpan.Zero;
            await Task.Delay(wait, time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the join addresses. Cloud auto-join entries are logged and skipped.</summary>
    private IEnumerable<string> Discover()
    {
        foreach (string text in options.Addresses)
        {
            if (ProviderFault(text) is not { } fault) yield return text;
            else logger.CannotDiscover(options.Name, Secrets.RedactJoinAddress(text), fault);
        }
    }

    /// <summary>Returns null for an address, and the error for cloud auto-join settings. The error contains no credentials.</summary>
    public static string? ProviderFault(string text)
    {
        int start = text.IndexOf(ProviderMark, StringComparison.Ordinal);
        if (start < 0) return Secrets.HasJoinSettings(text) ? "discover: no provider" : null;
        string provider = string.Concat(text[(start + ProviderMark.Length)..].TrimStart('"').TakeWhile(char.IsAsciiLetterOrDigit));
        if (provider.Length == 0) return "discover: no provider";
        return Providers.Contains(provider)
            ? $"discover: provider {provider} is not supported, write addresses or a DNS name instead"
            : $"discover: unknown provider {provider}";
    }
}
