using System.Globalization;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks.External;

/// <summary>A change of one check, which is valid only while the catalog has the version that <paramref name="Row"/> names.</summary>
/// <param name="Row">The check with its new status and output.</param>
internal readonly record struct CheckWrite(TrackedCheck Check, HealthCheck Row, bool ChangesStatus, bool Deregisters);

/// <param name="Rejected">Those of <paramref name="Tracked"/> that do not run.</param>
/// <param name="Problem">Why some results do not reach the catalog; empty if all do.</param>
internal readonly record struct LedgerSummary(int Tracked, int Rejected, string Problem)
{
    /// <summary>Whether there are several targets, and all their checks have failed.</summary>
    public bool AllFail { get; init; }

    public bool HasSuccess { get; init; }
}

/// <summary>
/// Compares the results of external checks with the catalog, and decides what to write. Each result is written at most once, so a new
/// registration is overridden only by a later run. Thread safe.
/// </summary>
/// <param name="deregisters">Whether services are deregistered after their check's critical period.</param>
internal sealed class CheckLedger(CheckConfig settings, bool deregisters, TimeProvider time, int checksMax = CheckLedger.ChecksMax)
    : ICheckNotifier
{
    private const int ChecksMax = 20_000;

    /// <summary>The target chooses its status line, and some errors quote it.</summary>
    private const int OutputLengthMax = 512;

    /// <summary>How long a check is not written again, unless the catalog shows a new version of it.</summary>
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, TrackedCheck> _byRunId = new(StringComparer.Ordinal);
    private readonly HashSet<TrackedCheck> _pending = [];
    private Dictionary<(string Node, string CheckId), TrackedCheck> _byRow = [];
    private long _lastRunNumber;
    private int _excess;

    /// <summary>Takes all checks of the selected nodes. Returns the definitions to stop and to start.</summary>
    public (List<CheckType> Stopped, List<CheckType> Started) Update(IReadOnlyList<HealthCheck> rows)
    {
        HashSet<string> agents = new(
            rows.Where(static row => row.CheckId == ExternalDefinition.AgentCheckId).Select(static row => row.Node),
            StringComparer.OrdinalIgnoreCase);
        List<HealthCheck> added = [];
        List<CheckType> restarted = [];
        lock (_gate)
        {
            Dictionary<(string, string), TrackedCheck> previous = _byRow;
            _byRow = new(previous.Count);
            foreach (HealthCheck row in rows)
            {
                if (!ExternalDefinition.NeedsRunner(row.Definition) || agents.Contains(row.Node)) continue;
                if (previous.TryGetValue((row.Node, row.CheckId), out TrackedCheck? check) && check.Matches(row))
                {
                    previous.Remove((row.Node, row.CheckId));
                    _byRow.Add((row.Node, row.CheckId), check);
                    if (Refresh(check, row)) restarted.Add(check.Type);
                }
                else added.Add(row);
            }

            foreach (TrackedCheck removed in previous.Values)
            {
                _byRunId.Remove(removed.Type.CheckId);
                _pending.Remove(removed);
            }

            return ([.. previous.Values.Select(static check => check.Type), .. restarted], [.. Admit(added), .. restarted]);
        }
    }

    public void UpdateCheck(string checkId, string status, string output) => Record(checkId, status, output);

    public void RejectCheck(string checkId, string reason) => Record(checkId, status: null, ExternalDefinition.RejectedPrefix + reason);

    /// <summary>Returns the writes that are due. A write that is not passed to <see cref="Complete"/> is retried later.</summary>
    public IReadOnlyList<CheckWrite> TakeWrites(int count)
    {
        lock (_gate)
        {
            if (_pending.Count == 0) return [];
            List<CheckWrite> writes = [];
            foreach (TrackedCheck check in _pending)
            {
                if (IsWithin(check.SentAt, s_retryInterval)) continue;
                if (PlanWrite(check) is not { } write)
                {
                    _pending.Remove(check);
                    check.IsDenied = false;
                    continue;
                }

                check.SentAt = time.GetTimestamp();
                writes.Add(write);
                if (writes.Count == count) break;
            }

            return writes;
        }
    }

    /// <summary>Records a successful write.</summary>
    public void Complete(CheckWrite write)
    {
        lock (_gate)
        {
            TrackedCheck check = write.Check;
            check.IsDenied = false;
            if (!write.ChangesStatus) check.OutputWrittenAt = time.GetTimestamp();
            if (check.Result is var (status, output) && (status ?? write.Row.Status, output) == (write.Row.Status, write.Row.Output))
                _pending.Remove(check);
        }
    }

    /// <summary>Makes a write due again, because it failed only together with another one.</summary>
    public void Requeue(CheckWrite write)
    {
        lock (_gate) write.Check.SentAt = null;
    }

    public void MarkDenied(CheckWrite write)
    {
        lock (_gate) write.Check.IsDenied = true;
    }

    public LedgerSummary Summarize()
    {
        lock (_gate)
        {
            TrackedCheck[] running = [.. _byRow.Values.Where(static check => !check.IsRejected)];
            string problem = FindOldest(_pending, static check => check.IsDenied) is { } denied ? DescribeDenial(denied.Row)
                : _excess > 0 ? $"the group has more than {checksMax} checks, so divide its nodes among several groups" : "";
            return new LedgerSummary(_byRow.Count, _byRow.Count - running.Length, problem)
            {
                AllFail = running.All(static check => check.CriticalSince is not null)
                    && running.DistinctBy(static check => (check.Row.Node, check.Row.ServiceId)).Skip(1).Any(),
                HasSuccess = running.Any(static check => check.Result is { Status: not CheckStatus.Critical }),
            };
        }
    }

    /// <summary>Returns what would go wrong if the results were written instead of another program's, or null.</summary>
    public string? Review(Authorizer token)
    {
        lock (_gate)
        {
            if (FindOldest(_byRow.Values, check => !CheckCredentials.MayWrite(token, check.Row)) is { } denied)
                return DescribeDenial(denied.Row);
            if (FindOldest(_byRow.Values, IsDisputed) is not { Row: var row } disputed) return null;

            // An error's text may change with each run, and would rewrite the lock.
            disputed.FirstDispute ??= disputed.Result!.Value.Output;
            return $"the check {GoText.Quote(row.CheckId)} on {row.Node} gets {GoText.Quote(disputed.FirstDispute)}";
        }

        // The other program notices a failure within an interval, too.
        static bool IsDisputed(TrackedCheck check) => check.IsRejected || (check is { Result: not null, Row.Status: CheckStatus.Passing }
            && check.CriticalFor > GoDuration.ToTimeSpan(check.Type.IntervalNs) + s_retryInterval);
    }

    /// <summary>The oldest check is named, so that a problem's text does not change between calls.</summary>
    private static TrackedCheck? FindOldest(IEnumerable<TrackedCheck> checks, Func<TrackedCheck, bool> matches) =>
        checks.Where(matches).MinBy(static check => check.Row.CreateIndex);

    private static string DescribeDenial(HealthCheck row) => row.ServiceId.Length > 0
        ? $"its token lacks service:write on {GoText.Quote(row.ServiceName)}" : $"its token lacks node:write on {GoText.Quote(row.Node)}";

    private static string Shorten(string output) => output.Length <= OutputLengthMax
        ? output : output[..(char.IsHighSurrogate(output[OutputLengthMax - 1]) ? OutputLengthMax - 1 : OutputLengthMax)];

    /// <summary>Returns whether the check must run again soon, because a registration has replaced its last result.</summary>
    private bool Refresh(TrackedCheck check, HealthCheck row)
    {
        bool hasChanged = row.ModifyIndex != check.Row.ModifyIndex;
        check.Row = row;
        if (!hasChanged) return false;
        check.SentAt = null;

        // A rejected definition has no runs that would restore its output.
        if (check.Rejection is not null) _pending.Add(check);
        if (check.Result?.Status is not { } status || status == row.Status || _pending.Contains(check)) return false;

        // Further registrations must not postpone that run.
        check.Result = null;
        return true;
    }

    /// <summary>Admits the oldest checks first, so that a flood of registrations cannot displace them.</summary>
    private List<CheckType> Admit(List<HealthCheck> rows)
    {
        int capacity = checksMax - _byRow.Count;
        _excess = Math.Max(0, rows.Count - capacity);
        List<CheckType> started = [];
        foreach (HealthCheck row in rows.OrderBy(static row => row.CreateIndex).Take(capacity))
        {
            var check = new TrackedCheck(string.Create(CultureInfo.InvariantCulture, $"{row.Node}/{row.CheckId}#{++_lastRunNumber}"), row);
            _byRow.Add((row.Node, row.CheckId), check);
            _byRunId.Add(check.Type.CheckId, check);
            if (check.Rejection is { } reason) RejectCheck(check.Type.CheckId, reason);
            else started.Add(check.Type);
        }

        return started;
    }

    private void Record(string runId, string? status, string output)
    {
        lock (_gate)
        {
            if (!_byRunId.TryGetValue(runId, out TrackedCheck? check)) return;
            check.Result = (status, Shorten(output));
            check.CriticalSince = status == CheckStatus.Critical ? check.CriticalSince ?? time.GetTimestamp() : null;
            check.CriticalFor = check.CriticalSince is { } since ? time.GetElapsedTime(since) : TimeSpan.Zero;
            if (status is CheckStatus.Passing or CheckStatus.Warning) check.FirstDispute = null;
            _pending.Add(check);
        }
    }

    private CheckWrite? PlanWrite(TrackedCheck check)
    {
        HealthCheck row = check.Row;
        (string? result, string output) = check.Result!.Value;
        string status = result ?? row.Status;
        bool changesStatus = status != row.Status;
        bool expires = !changesStatus && HasExpired(check);
        // An empty output tells doctor that the check has never run.
        bool isOutputDue = output != row.Output && (row.Output.Length == 0 || !IsWithin(check.OutputWrittenAt, settings.UpdateInterval));
        return changesStatus || expires || isOutputDue
            ? new CheckWrite(check, row with { Status = status, Output = output }, changesStatus, expires) : null;
    }

    /// <summary>Only this ledger's own results count, so a service is never deregistered by the status that it was found with.</summary>
    private bool HasExpired(TrackedCheck check) =>
        deregisters && check is { Row.ServiceId.Length: > 0, Type.DeregisterCriticalServiceAfterNs: > 0 and var period }
        && check.CriticalFor >= GoDuration.ToTimeSpan(period) && check.CriticalFor >= settings.DeregisterIntervalMin;

    private bool IsWithin(long? start, TimeSpan duration) => start is { } timestamp && time.GetElapsedTime(timestamp) < duration;
}
