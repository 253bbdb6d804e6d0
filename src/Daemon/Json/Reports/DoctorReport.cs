using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The results of the <c>doctor</c> command.</summary>
/// <param name="Unseen">The areas that could not be checked.</param>
/// <param name="Skipped">The areas whose checks do not apply to the agent.</param>
/// <param name="Seen">The areas that were checked.</param>
/// <param name="Notes">Facts that are not problems.</param>
[ConsulStruct]
internal sealed record DoctorReport(
    IReadOnlyList<DoctorFinding> Findings, IReadOnlyList<DoctorNote> Unseen, IReadOnlyList<DoctorNote> Skipped,
    IReadOnlyList<string> Seen, [property: Field(OmitEmpty = true)] IReadOnlyList<DoctorNote> Notes);

/// <param name="Severity"><c>critical</c>, <c>warning</c> or <c>advisory</c>.</param>
/// <param name="Remedy">A command that fixes the problem or shows its details; may be empty.</param>
[ConsulStruct]
internal sealed record DoctorFinding(string Area, string Severity, string Message, string Remedy);

/// <summary>A statement about an area that is not a finding.</summary>
[ConsulStruct]
internal sealed record DoctorNote(string Area, string Reason);
