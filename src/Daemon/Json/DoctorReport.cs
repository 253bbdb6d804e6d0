using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The results of the <c>doctor</c> command.</summary>
/// <param name="Unseen">The areas that could not be checked.</param>
/// <param name="Seen">The areas that were checked.</param>
[ConsulStruct]
internal sealed record DoctorReport(IReadOnlyList<DoctorFinding> Findings, IReadOnlyList<DoctorGap> Unseen, IReadOnlyList<string> Seen);

/// <param name="Severity"><c>critical</c> or <c>warning</c>.</param>
/// <param name="Remedy">A command that fixes the problem; empty if no single command does.</param>
[ConsulStruct]
internal sealed record DoctorFinding(string Area, string Severity, string Message, string Remedy);

[ConsulStruct]
internal sealed record DoctorGap(string Area, string Reason);
