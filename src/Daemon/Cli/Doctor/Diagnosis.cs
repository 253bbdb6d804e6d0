using System.Text;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Collects the findings of all checks, and the areas that could not be checked.</summary>
internal sealed class Diagnosis
{
    /// <summary>
    /// The maximum number of findings printed per area. When many services fail for the same reason, the first few are enough.
    /// </summary>
    private const int ShownInArea = 10;

    private readonly List<Finding> _findings = [];
    private readonly List<(string Area, string Reason)> _unseen = [];
    private readonly SortedSet<string> _seen = new(StringComparer.Ordinal);

    /// <summary>The exit code: 2 if there are findings, otherwise 1 if an area could not be checked, otherwise 0.</summary>
    public int Exit => _findings.Count > 0 ? ExitCode.Findings : _unseen.Count > 0 ? ExitCode.Error : ExitCode.Success;

    /// <summary>Records that an area was checked.</summary>
    public void Look(string area) => _seen.Add(area);

    public void Critical(string area, string message, string remedy = "") => _findings.Add(new Finding(area, true, message, remedy));

    public void Warn(string area, string message, string remedy = "") => _findings.Add(new Finding(area, false, message, remedy));

    public void CannotSee(string area, string reason) => _unseen.Add((area, reason));

    /// <param name="rights">The required ACL permissions. Mentioned only if the error is an ACL denial.</param>
    public void CannotSee(string area, string error, string rights) =>
        CannotSee(area, RpcErrors.IsAclDenied(error) || InternalMethods.IsKeyringReadDenied(error)
            ? $"{error} (requires {rights})" : error);

    public string ToText()
    {
        var text = new StringBuilder();
        IEnumerable<Finding> worstFirst = _findings.OrderByDescending(static each => each.IsCritical);
        foreach (IGrouping<string, Finding> area in worstFirst.GroupBy(static each => each.Area))
        {
            foreach (Finding finding in area.Take(ShownInArea))
            {
                text.Append($"{finding.Severity.ToUpperInvariant(),-8}  {finding.Area}: {TerminalText.Escape(finding.Message)}\n");
                if (finding.Remedy.Length > 0) text.Append($"          $ {finding.Remedy}\n");
            }

            int more = area.Count() - ShownInArea;
            if (more > 0) text.Append($"          {more} more in this area; use -format=json to list all findings\n");
        }

        foreach ((string area, string reason) in _unseen) text.Append($"UNSEEN    {area}: {TerminalText.Escape(reason.TrimEnd())}\n");
        string[] fine = [.. _seen.Where(area => !_findings.Exists(each => each.Area == area))];
        if (fine.Length > 0) text.Append($"OK        {string.Join(", ", fine)}\n");
        return text.ToString().TrimEnd('\n');
    }

    public string ToJson()
    {
        var report = new DoctorReport(
            [.. _findings.Select(static each => new DoctorFinding(each.Area, each.Severity, each.Message, each.Remedy))],
            [.. _unseen.Select(static each => new DoctorGap(each.Area, each.Reason))],
            [.. _seen]);
        return CliJson.Text(writer => RecordJson.Write(writer, report));
    }
}
