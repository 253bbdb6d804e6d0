using System.Text;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Collects the findings of all checks, and the areas that could not be checked.</summary>
/// <param name="selected">The areas to report. Results for other areas are discarded.</param>
internal sealed class Diagnosis(IReadOnlySet<string> selected)
{
    /// <summary>
    /// The maximum number of findings printed per area. When many services fail for the same reason, the first few are enough.
    /// </summary>
    private const int ShownInArea = 10;

    private readonly List<Finding> _findings = [];
    private readonly OrderedDictionary<string, SortedSet<string>> _unknownByReason = new(StringComparer.Ordinal);
    private readonly List<DoctorNote> _skipped = [];
    private readonly List<DoctorNote> _notes = [];
    private readonly List<DoctorNote> _details = [];
    private readonly SortedSet<string> _checked = new(StringComparer.Ordinal);
    private readonly HashSet<string> _implicated = new(StringComparer.Ordinal);
    private bool _hasNoTokensYet;

    /// <summary>The exit code: 2 if there are problems, otherwise 1 if an area could not be checked, otherwise 0.</summary>
    public int Exit => _findings.Exists(static each => each.Severity != Severity.Advisory) ? ExitCode.Findings
        : _unknownByReason.Count > 0 ? ExitCode.Error : ExitCode.Success;

    /// <summary>The main reason for a nonzero exit code, on one line; empty if the exit code is 0.</summary>
    public string Summary => TerminalText.Escape(
        _findings.Where(static each => each.Severity != Severity.Advisory).MinBy(static each => each.Severity)?.Message
        ?? _unknownByReason.Keys.FirstOrDefault() ?? "");

    /// <summary>Whether only some areas were selected.</summary>
    public bool IsNarrowed => selected.Count < Areas.All.Length;

    /// <summary>The findings, with causes before their symptoms.</summary>
    private IEnumerable<Finding> Ranked => _findings.OrderBy(static each => each.Severity);

    private IEnumerable<DoctorNote> Unknown => _unknownByReason.Select(static each =>
        new DoctorNote(each.Value.Count == Areas.All.Length ? "everything" : string.Join(", ", each.Value), each.Key));

    public bool IsSelected(params string[] areas) => areas.Any(selected.Contains);

    public void MarkChecked(params string[] areas) => _checked.UnionWith(areas.Where(selected.Contains));

    public void AddCause(string area, string message, string remedy = "") => Add(new Finding(area, Severity.Cause, message, remedy));

    public void AddCritical(string area, string message, string remedy = "") => Add(new Finding(area, Severity.Critical, message, remedy));

    public void AddWarning(string area, string message, string remedy = "") => Add(new Finding(area, Severity.Warning, message, remedy));

    public void AddAdvisory(string area, string message, string remedy = "") => Add(new Finding(area, Severity.Advisory, message, remedy));

    public void Add(Finding finding)
    {
        if (selected.Contains(finding.Area)) _findings.Add(finding);
    }

    /// <summary>Records that areas could not be checked, or could be checked only in part. Areas with one reason share a line.</summary>
    public void MarkUnknown(string[] areas, string reason)
    {
        if (!IsSelected(areas)) return;
        reason = reason.TrimEnd();
        _unknownByReason.TryAdd(reason, new SortedSet<string>(StringComparer.Ordinal));
        _unknownByReason[reason].UnionWith(areas.Where(selected.Contains));
    }

    /// <param name="permissions">The required ACL permissions. Mentioned only if the token exists and lacks them.</param>
    public void MarkUnknown(string[] areas, string error, string permissions) => MarkUnknown(
        areas,
        _hasNoTokensYet && (RpcErrors.IsTokenNotFound(error) || RpcErrors.MentionsNoLeader(error))
            ? "the queried server has no ACL tokens yet; for more details, pass the agent's agent_recovery token with -token"
        : RpcErrors.IsPermissionDenied(error) || InternalMethods.IsKeyringReadDenied(error) ? $"{error} (requires {permissions})"
        : error);

    /// <summary>Records that a finding in another area concerns this area too, so that it is not listed as healthy.</summary>
    public void MarkImplicated(string area) => _implicated.Add(area);

    /// <summary>Records that the queried server has no Raft data, which is why it cannot know the token.</summary>
    public void ExplainUnknownTokens() => _hasNoTokensYet = true;

    /// <summary>Records that a check does not apply to this kind of agent. Does not affect the exit code.</summary>
    public void MarkSkipped(string area, string reason)
    {
        if (selected.Contains(area)) _skipped.Add(new DoctorNote(area, reason));
    }

    /// <summary>Records a fact that is not a problem.</summary>
    public void AddNote(string area, string text)
    {
        if (selected.Contains(area)) _notes.Add(new DoctorNote(area, text));
    }

    /// <summary>Records a fact that is normal in a healthy cluster. The text of a run that checks all areas leaves it out.</summary>
    public void AddDetail(string area, string text)
    {
        if (selected.Contains(area)) _details.Add(new DoctorNote(area, text));
    }

    public string ToText()
    {
        var text = new StringBuilder();
        foreach (IGrouping<(Severity, string), Finding> group in Ranked.GroupBy(static each => (each.Severity, each.Area)))
        {
            foreach (Finding finding in group.Take(ShownInArea))
            {
                text.Append($"{finding.Label.ToUpperInvariant(),-8}  {finding.Area}: {TerminalText.Escape(finding.Message)}\n");
                if (finding.Remedy.Length > 0) text.Append($"          $ {finding.Remedy}\n");
            }

            int more = group.Count() - ShownInArea;
            if (more > 0) text.Append($"          {more} more in this area; use -format=json to list all findings\n");
        }

        foreach (DoctorNote gap in Unknown) text.Append($"UNKNOWN   {gap.Area}: {TerminalText.Escape(gap.Reason)}\n");
        foreach (DoctorNote gap in _skipped) text.Append($"SKIPPED   {gap.Area}: {gap.Reason}\n");
        foreach (DoctorNote note in IsNarrowed ? _notes.Concat(_details) : _notes)
            text.Append($"NOTE      {note.Area}: {TerminalText.Escape(note.Reason)}\n");
        IEnumerable<string> incomplete = _unknownByReason.Values.SelectMany(static areas => areas);
        string[] healthy = [.. _checked.Except(incomplete).Except(_implicated).Except(_findings.Select(static each => each.Area))];
        if (healthy.Length > 0) text.Append($"OK        {string.Join(", ", healthy)}\n");
        return text.ToString().TrimEnd('\n');
    }

    public DoctorReport ToReport() => new(
        [.. Ranked.Select(static each => new DoctorFinding(each.Area, each.Label, each.Message, each.Remedy))],
        [.. Unknown], _skipped, [.. _checked], [.. _notes, .. _details]);

    public string ToJson() => CliJson.Text(writer => RecordJson.Write(writer, ToReport()));
}
