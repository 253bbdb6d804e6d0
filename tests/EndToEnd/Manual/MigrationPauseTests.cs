using System.Globalization;

namespace Consul.Fast.EndToEnd.Tests.Manual;

/// <summary>Runs the migration guide's script while a client agent of Consul writes, and holds a lock.</summary>
[CollectionDefinition(nameof(MigrationPauseTests), DisableParallelization = true)]
[Collection(nameof(MigrationPauseTests))]
public sealed class MigrationPauseTests(ITestOutputHelper log)
{
    /// <summary>Allows for a loaded machine, but not for one election timeout of the new servers or one Raft timeout of Consul.</summary>
    private const int PauseSecondsMax = 9;

    private const string SlowElections = """
        printf '[Service]\nEnvironment=CONSUL_FAST_PERFORMANCE__RAFT_MULTIPLIER=10\n' |
          sudo tee /etc/systemd/system/consul-fast.service.d/slow.conf
        """;

    private const string StoreKeys = """
        api() { curl -fsS -H "X-Consul-Token: $CONSUL_HTTP_TOKEN" -X "$1" "$CONSUL_HTTP_ADDR/v1/$2" "${@:3}"; }
        jq -nc 'range(200) as $i | [range(50) | {KV: {Verb: "set", Key: "data/\($i)/\(.)", Value: ("eHh4" * 33)}}]' |
          while read -r operations; do api PUT txn -d "$operations" > /dev/null; done
        """;

    private static readonly string s_startApplications = $$"""
        consul lock -monitor-retry={{PauseSecondsMax}} job 'sleep infinity' > lock.log 2>&1 &
        lock=$!
        until session=$(api GET kv/job/.lock | jq -er '.[0].Session'); do sleep 0.1; done
        while sleep 0.05; do api PUT "kv/load/$((++count))" > /dev/null 2>&1 && echo "$EPOCHREALTIME load/$count"; done > writes &
        until [ -s writes ]; do sleep 0.1; done
        """;

    /// <summary>Prints the longest interval between two acknowledged writes.</summary>
    private const string CheckApplications = """
        goal=$(($(wc -l < writes) + 40))
        until [ $(wc -l < writes) -ge $goal ]; do sleep 0.1; done
        cp writes acknowledged
        [ -z "$(comm -23 <(cut -d ' ' -f 2 acknowledged | sort) <(api GET 'kv/load/?keys' | jq -r '.[]' | sort))" ]
        [ $(api GET 'kv/data/?keys' | jq length) = 10000 ]
        kill -0 $lock
        [ $(api GET kv/job/.lock | jq -r '.[0].Session') = $session ]
        awk 'NR > 1 && $1 - last > pause { pause = $1 - last } { last = $1 } END { print pause }' acknowledged
        """;

    [GuideFact(needsConsul: true)]
    [Trait("Suite", "Release")]
    public async Task Move_pauses_writes_briefly_and_keeps_a_lock()
    {
        await using SimulatedNetwork network = await SimulatedNetwork.StartAsync(hasPackage: false, GuideFactAttribute.Consul);
        GuideStep[] steps = [.. Guide.WithPrerequisites(GuideTests.MigrationGuide).SelectMany(Guide.ReadSteps)];
        GuideStep move = steps.Single(static step => step.Commands.Contains("bash move.sh", StringComparison.Ordinal));
        GuideStep[] preparation =
        [
            .. steps.TakeWhile(step => step != move), move with { Hosts = ["server-1", "server-2", "server-3"], Commands = SlowElections },
            move with { Hosts = ["app-1"], Commands = $"{StoreKeys}\n{s_startApplications}" },
        ];
        foreach (GuideStep step in preparation.Append(move))
        {
            foreach (string host in step.Hosts)
            {
                if (await GuideTests.RunStepAsync(network, step, host) is { } failure)
                    Assert.Fail($"On {host}: {failure}\nCommands:\n{step.Commands}\n{await network.ReadLogsAsync()}");
            }
        }

        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        (int exitCode, string output) = await network.RunAsync("app-1", CheckApplications, deadline.Token);

        if (exitCode != 0) Assert.Fail($"A key or the lock is lost: {output}{await network.ReadLogsAsync()}");
        log.WriteLine($"Writes paused for {output.Trim()} s");
        Assert.InRange(double.Parse(output, CultureInfo.InvariantCulture), 0, PauseSecondsMax);
    }
}
