namespace Consul.Fast.Daemon.Telemetry.Load.Core;

/// <summary>The period that a server's figures cover.</summary>
internal enum LoadPeriod
{
    /// <summary>Typical values of the last minute, which ignore a brief peak.</summary>
    Minute,

    /// <summary>Mean values of the last 5 to 15 seconds, for a caller that has just applied a load.</summary>
    Recent,
}
