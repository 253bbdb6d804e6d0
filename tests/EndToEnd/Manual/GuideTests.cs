using System.Collections.Concurrent;
using System.Diagnostics;

namespace Consul.Fast.EndToEnd.Tests.Manual;

/// <summary>Runs the commands of each guide as printed, and compares their exit codes and output with the page.</summary>
[StartsFirst]
public sealed class GuideTests(ITestOutputHelper log)
{
    internal const string MigrationGuide = "docs/operate/migrate.md";
    private const string OtherRoutesGuide = "docs/operate/migrate-other-routes.md";
    private const int UntestedBlocksMax = 12;

    /// <summary>Guides spend most of their time waiting for elections, checks and failure detection.</summary>
    private const int ConcurrentGuides = 5;

    private static readonly string[] s_folders = ["docs/start", "docs/use", "docs/operate", "tests/EndToEnd/Manual/Examples"];

    /// <summary>
    /// The life of one cluster. Each page leaves the hosts of the deployment running, except the last, which rebuilds the datacenter.
    /// </summary>
    private static readonly string[] s_sequence = Array.ConvertAll(
        [
            "deployment", "outages", "certificates", "upgrades", "monitoring", "troubleshooting", "audit-log", "read-replicas",
            "access-control", "datacenters", "kv-replication", "backup",
        ],
        static (string name) => $"docs/operate/{name}.md");

    /// <summary>What a reader does before each further page of the sequence: opens a new terminal on a healthy cluster.</summary>
    private static readonly GuideStep s_nextPage = new(
        "its start", ["admin"], "cd; umask 022; . cluster/admin/env.sh; consul-fast doctor -only=cluster\n", null, ExitCode: 0, Retry: true);

    private static readonly TimeSpan s_stepDeadline = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(1);

    [GuideFact]
    public Task First_guides_work_as_printed() => AssertGuidesAsync(["README.md", "docs/start/tutorial.md", s_sequence[0]]);

    [GuideFact]
    [Trait("Suite", "Release")]
    public Task Guides_work_as_printed()
    {
        string[] selection = (Environment.GetEnvironmentVariable("CONSUL_FAST_GUIDES") ?? "").Split(',');
        IEnumerable<string> pages = FindPages().Except([MigrationGuide, OtherRoutesGuide]);
        return AssertGuidesAsync([.. pages.Where(page => selection.Any(part => page.Contains(part, StringComparison.Ordinal)))]);
    }

    [GuideFact(needsConsul: true)]
    [Trait("Peer", "consul")]
    public async Task Migration_guide_works_as_printed()
    {
        string? failure = await RunGuidesAsync([MigrationGuide, OtherRoutesGuide], GuideFactAttribute.Consul);

        Assert.True(failure is null, failure);
    }

    [Fact]
    public void Few_blocks_are_untested() =>
        Assert.InRange(FindPages().Sum(static page => Guide.CountUntestedBlocks(Guide.Read(page))), 0, UntestedBlocksMax);

    [Fact]
    public void Operate_guides_that_need_the_deployment_share_one_cluster() => Assert.Equal(
        s_sequence.Order(),
        FindPages().Where(static page => page.StartsWith("docs/operate/", StringComparison.Ordinal))
            .Where(static page => Guide.WithPrerequisites(page).Contains(s_sequence[0])).Order());

    [GuideFact]
    public async Task Steps_run_unprivileged_and_fail_on_errors_and_wrong_output()
    {
        await using SimulatedNetwork network = await SimulatedNetwork.StartAsync(hasPackage: true);
        Task<string?> RunAsync(string markdown) => RunStepAsync(network, Guide.Parse("page.md", markdown).Single(), "admin");

        Assert.Null(await RunAsync("```sh\nexport name=$(id -un)\n```\n"));
        Assert.Null(await RunAsync("```sh\necho $name on $HOSTNAME\necho more\n```\n\n```text\nguide ... admin\n...\n```\n"));
        Assert.Null(await RunAsync("```sh exit=1\ntouch /etc/consul.d/a.hcl\n```\n"));
        Assert.NotNull(await RunAsync("```sh\nfalse | cat\ntrue\n```\n"));
        Assert.NotNull(await RunAsync("```sh\necho one\n```\n\n```text\ntwo\n```\n"));
        Assert.NotNull(await RunAsync("```sh\necho one\necho two\n```\n\n```text\none\n```\n"));
    }

    private static IEnumerable<string> FindPages() => s_folders
        .SelectMany(static folder => Directory.GetFiles(Path.Combine(Checkout.Root(), folder), "*.md"))
        .Select(static path => Path.GetRelativePath(Checkout.Root(), path))
        .Append("README.md");

    private static IEnumerable<string> Expand(string[] pages) => pages.SelectMany(Guide.WithPrerequisites).Distinct();

    private async Task AssertGuidesAsync(string[] pages)
    {
        Assert.NotEmpty(pages);
        IEnumerable<string[]> runs = pages.Except(s_sequence).Select(static page => (string[])[page])
            .Append([.. s_sequence.Intersect(pages)]).Where(static run => run.Length > 0)
            .OrderByDescending(static run => Expand(run).SelectMany(Guide.ReadSteps).Count());

        var failures = new ConcurrentQueue<string>();
        await Parallel.ForEachAsync(runs, new ParallelOptions { MaxDegreeOfParallelism = ConcurrentGuides }, async (run, _) =>
        {
            if (await RunGuidesAsync(run) is { } failure) failures.Enqueue(failure);
        });

        Assert.True(failures.IsEmpty, string.Join("\n\n", failures));
    }

    /// <summary>Runs pages and their prerequisites on one network. Returns a description of the first step that fails, or null.</summary>
    private async Task<string?> RunGuidesAsync(string[] pages, string consul = "")
    {
        var elapsed = Stopwatch.StartNew();
        bool deploysBinary = Expand(pages).Intersect([s_sequence[0], MigrationGuide]).Any();
        await using SimulatedNetwork network = await SimulatedNetwork.StartAsync(hasPackage: !deploysBinary, consul);
        foreach (string page in Expand(pages))
        {
            IEnumerable<GuideStep> steps = Guide.ReadSteps(page);
            foreach (GuideStep step in Array.IndexOf(s_sequence, page) > 0 ? steps.Prepend(s_nextPage) : steps)
            {
                foreach (string host in step.Hosts)
                {
                    if (await RunStepAsync(network, step, host) is not { } failure) continue;
                    string name = pages.Contains(page) ? page : $"{page}, a prerequisite of {pages[^1]},";
                    return $"{name} failed at {step.Location} on {host}:\n{failure}\nCommands:\n{step.Commands}{await network.ReadLogsAsync()}";
                }
            }

            if (!pages.Contains(page)) continue;
            log.WriteLine($"{page}: passed in {elapsed.Elapsed.TotalSeconds:F0} s");
            elapsed.Restart();
        }

        return null;
    }

    internal static async Task<string?> RunStepAsync(SimulatedNetwork network, GuideStep step, string host)
    {
        using var deadline = new CancellationTokenSource(s_stepDeadline);
        string failure = "The commands did not finish.";
        try
        {
            while (true)
            {
                (int exitCode, string output) = await network.RunAsync(host, step.Commands, deadline.Token);
                if (exitCode == step.ExitCode && step.Output?.Matches(output) != false) return null;
                // The cause is usually at the end of the output, but .ci/run repeats only the start of a failure.
                failure = $"Exit code {exitCode}, expected {step.ExitCode}. Last lines:\n{string.Join('\n', output.Split('\n').TakeLast(8))}\n"
                    + $"Expected output:\n{step.Output}Actual output:\n{output}";
                if (!step.Retry) return failure;
                await Task.Delay(s_retryInterval, deadline.Token);
            }
        }
        catch (OperationCanceledException)
        {
            return $"Timed out. {failure}";
        }
    }
}
