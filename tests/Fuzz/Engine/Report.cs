using System.Globalization;
using System.Text;
using Consul.Fast.Fuzz.Instrumentation;
using Consul.Fast.Fuzz.Targets;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>Describes the executions and the CPU time of all runs, and the coverage and the findings of the latest.</summary>
internal static class Report
{
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    /// <summary>Updates <c>report.txt</c>, and <c>coverage.txt</c> with the coverage by namespace. Returns the report.</summary>
    public static string Write(Totals totals, ProbeTable probes)
    {
        var report = new StringBuilder().AppendLine(Invariant, $"{"target",-12}{"executions",15}{"blocks",10}{"corpus",9}{"queued",9}");
        byte[] reached = new byte[probes.Count];
        foreach (string target in TargetList.Names)
        {
            using var coverage = new CoverageMap(target, probes.Count);
            ReadOnlySpan<byte> blocks = coverage.Blocks;
            for (int i = 0; i < reached.Length; i++) reached[i] |= blocks[i];
            report.Append(Invariant, $"{target,-12}{totals.Executions.GetValueOrDefault(target),15:N0}{CountReached(blocks),10:N0}")
                .AppendLine(Invariant, $"{CountFiles(Workspace.Corpus, target),9:N0}{CountFiles(Workspace.Queue, target),9:N0}");
        }

        string[] findings = Finding.ListSaved();
        report.AppendLine()
            .AppendLine(Invariant, $"Executions: {totals.Executions.Values.Sum():N0}")
            .AppendLine(Invariant, $"CPU time: {totals.CpuTime.TotalMinutes:F1} minutes")
            .AppendLine(Invariant, $"Coverage: {Describe(probes.Methods, reached)}")
            .AppendLine(Invariant, $"Findings: {findings.Length}");
        foreach (string path in findings.Order(StringComparer.Ordinal))
            report.AppendLine(Invariant, $"  {Path.GetRelativePath(Checkout.Root(), path)}: {ReadTitle(path)}");

        IEnumerable<string> areas = probes.Methods.GroupBy(static method => method.Area)
            .Select(area => $"{area.Key}: {Describe([.. area], reached)}\n").Order(StringComparer.Ordinal);
        Workspace.Write(Path.Combine(Workspace.Root, "coverage.txt"), Encoding.UTF8.GetBytes(string.Concat(areas)));
        Workspace.Write(Path.Combine(Workspace.Root, "report.txt"), Encoding.UTF8.GetBytes(report.ToString()));
        return report.ToString();
    }

    private static string ReadTitle(string input) => File.ReadLines(input + Finding.DescriptionSuffix).First();

    private static string Describe(List<ProbedMethod> methods, byte[] reached)
    {
        int all = methods.Sum(static method => method.Count);
        int covered = methods.Sum(method => CountReached(reached.AsSpan(method.First, method.Count)));
        return string.Create(Invariant, $"{covered:N0} of {all:N0} blocks ({100.0 * covered / all:F1}%)");
    }

    private static int CountReached(ReadOnlySpan<byte> blocks) => blocks.Length - blocks.Count((byte)0);

    private static int CountFiles(string root, string target) => Directory.GetFiles(Workspace.Folder(root, target)).Length;
}
