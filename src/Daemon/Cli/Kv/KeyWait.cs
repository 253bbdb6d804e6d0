using System.Globalization;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary>The blocking and consistency options of a KV read.</summary>
/// <param name="Index">The index to block on, or 0 to return immediately.</param>
/// <param name="Max">The maximum wait time, or null for the server default.</param>
/// <param name="Consistent">Whether to use consistent mode, in which the leader verifies its leadership.</param>
internal readonly record struct KeyWait(ulong Index = 0, TimeSpan? Max = null, bool Consistent = false)
{
    public QueryText ToQuery() => new QueryText()
        .AddIf(Index > 0, "index", Index.ToString(CultureInfo.InvariantCulture))
        // Wait at least 1 ms, because zero selects the default wait time.
        .AddIf(Max is not null, "wait", $"{(long)Math.Max(1, Max.GetValueOrDefault().TotalMilliseconds)}ms")
        .AddIf(Consistent, "consistent");
}
