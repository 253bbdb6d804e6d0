namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>The settings of an enabled audit log.</summary>
/// <param name="File">The path and the rotation settings.</param>
/// <param name="Mode">The permissions of new files.</param>
internal sealed record AuditConfig(LoggingConfig File, UnixFileMode Mode);
