namespace Consul.Fast.Daemon.Json;

/// <summary>Decodes a saved report of the <c>bench</c> command. The fields of later releases are ignored.</summary>
[JsonReaders(typeof(BenchReport))]
internal static partial class BenchReportInput;
