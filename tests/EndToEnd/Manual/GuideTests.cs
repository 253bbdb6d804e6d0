using System.Collections.Concurrent;
using System.Diagnostics;
using Xunit.Abstractions;

namespace Consul.Fast.EndToEnd.Tests.Manual;

/// <summary>Runs the commands of each guide as printed, and compares their exit codes and output with the page.</summary>
[StartsFirst]
public sealed class GuideTests(ITestOutputHelper log)
{
    private const string MigrationGuide = "docs/operate/migrate.md";
    private const int UntestedBlocksMax = 12;

    /// <summary>Guides spend most of their time waiting for elections, checks and failure detection.</summary>
    private const int ConcurrentGuides = 5;

    private static readonly string[] s_folders = ["docs/start", "docs/use", "docs/operate", "tests/EndToEnd/Manual/Examples"];
    private static readonly TimeSpan s_stepDeadline = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(1);

    [GuideFact]
    public async Task Guides_work_as_printed()
    {
        string[] selection = (Environment.GetEnvironmentVariable("CONSUL_FAST_GUIDES") ?? "").Split(',');
        string[] pages =
        [
            .. FindPages().Where(page => page != MigrationGuide && selection.Any(part => page.Contains(part, StringComparison.Ordinal)))
                .OrderByDescending(static page => Guide.ReadSteps(page).Count()),
        ];
        Assert.NotEmpty(pages);

        var failures = new ConcurrentQueue<string>();
        await Parallel.ForEachAsync(pages, new ParallelOptions { MaxDegreeOfParallelism = ConcurrentGuides }, async (page, _) =>
        {
            if (await RunGuideAsync(page) is { } failure) failures.Enqueue(failure);
        });

        Assert.True(failures.IsEmpty, string.Join("\n\n", failures));
    }

    [GuideFact(needsConsul: true)]
    public async Task Migration_guide_works_as_printed()
    {
        string? failure = await RunGuideAsync(MigrationGuide, GuideFactAttribute.Consul);

        Assert.True(failure is null, failure);
    }

    [Fact]
    public void Few_blocks_are_untested() => Assert.InRange(
        FindPages().Sum(static page => Guide.CountUntestedBlocks(File.ReadAllText(Path.Combine(Checkout.Root(), page)))),
        0, UntestedBlocksMax);

    [GuideFact]
    public async Task Steps_run_unprivileged_and_fail_on_errors_and_wrong_output()
    {
        await using SimulatedNetwork network = await SimulatedNetwork.StartAsync();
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

    /// <summary>Returns a description of the first step that fails, or null.</summary>
    private async Task<string?> RunGuideAsync(string page, string consul = "")
    {
        var elapsed = Stopwatch.StartNew();
        await using SimulatedNetwork network = await SimulatedNetwork.StartAsync(consul);
        foreach (GuideStep step in Guide.ReadSteps(page))
        {
            foreach (string host in step.Hosts)
            {
                if (await RunStepAsync(network, step, host) is { } failure)
                    return $"{page} failed at {step.Location} on {host}:\n{step.Commands}{failure}\n{await network.ReadLogsAsync()}";
            }
        }

        log.WriteLine($"{page}: passed in {elapsed.Elapsed.TotalSeconds:F0} s");
        return null;
    }

    private static async Task<string?> RunStepAsync(SimulatedNetwork network, GuideStep step, string host)
    {
        using var deadline = new CancellationTokenSource(s_stepDeadline);
        string failure = "The commands did not finish.";
        try
        {
            while (true)
            {
                (int exitCode, string output) = await network.RunAsync(host, step.Commands, deadline.Token);
                if (exitCode == step.ExitCode && step.Output?.Matches(output) != false) return null;
                failure = $"Expected exit code {step.ExitCode}:\n{step.Output}Actual exit code {exitCode}:\n{output}";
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
