namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>The limits on all requests that one server handles or forwards.</summary>
/// <param name="IsEnforced">Whether requests over a limit are rejected. Otherwise they are only counted.</param>
/// <param name="ReadRate">Reads per second; negative for no limit.</param>
/// <param name="WriteRate">Writes per second; negative for no limit.</param>
internal sealed record RequestLimits(bool IsEnforced, double ReadRate, double WriteRate);
