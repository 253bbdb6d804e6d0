using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Xds.Watches.Core;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Xds.Watches;

public sealed class MeshGraphTests
{
    private const int Inputs = 5;

    private static readonly string[] s_tokens = ["a", "b"];

    private readonly Host _host = new();

    [Fact]
    public void Random_changes_give_the_results_of_computing_from_scratch() => Gen.Int.Holds(RunScenario, rounds: 200);

    [Fact]
    public void An_unchanged_value_does_not_recompute_its_readers()
    {
        int computed = 0;
        var length = new Formula("length", static snapshot => new string('x', snapshot.Get(new Input(0))?.Length ?? 0));
        Observer reader = _host.Observe(new Formula("reader", snapshot => $"{snapshot.Get(length)} {++computed}"));
        _host.Set(0, "ab");
        string? first = reader.Value;

        _host.Set(0, "cd");
        Assert.Equal(first, reader.Value);
        _host.Set(0, "efg");
        Assert.Equal("xxx 3", reader.Value);
    }

    [Fact]
    public void A_result_waits_for_the_first_load_of_its_sources()
    {
        Observer both = _host.Observe(new Formula("both", static snapshot => snapshot.Get(new Input(0)) + snapshot.Get(new Input(1))));
        _host.Set(0, "loaded");
        Assert.Null(both.Value);

        _host.Set(1, null);
        Assert.Equal("loaded", both.Value);
    }

    [Fact]
    public void An_unexpected_exception_fails_only_its_readers_until_an_input_changes()
    {
        var broken = new Formula("broken", static data => data.Get(new Input(0)) is "bad" ? throw new FormatException("oops") : "ok");
        Observer reader = _host.Observe(new Formula("reader", snapshot => snapshot.Get(broken)));
        Observer other = _host.Observe(new Formula("other", static snapshot => snapshot.Get(new Input(0))));

        _host.Set(0, "bad");
        Assert.Equal((null, "internal error: oops", "bad"), (reader.Value, reader.Error, other.Value));
        Assert.Equal([broken], _host.Bugs);

        _host.Set(0, "good");
        Assert.Equal(("ok", null), (reader.Value, reader.Error));
    }

    [Fact]
    public void A_cycle_is_an_error_and_is_released()
    {
        Formula? first = null;
        var second = new Formula("second", snapshot => snapshot.Get(first!));
        first = new Formula("first", snapshot => snapshot.Get(second));
        Observer observer = _host.Observe(first);
        Assert.EndsWith("depends on itself", observer.Error, StringComparison.Ordinal);

        _host.Graph.Unobserve(observer.Node!, observer);
        _host.Graph.Flush();
        Assert.Equal(0, _host.Graph.Count);
    }

    private static void RunScenario(int seed)
    {
        var random = new Random(seed);
        var host = new Host();
        var computed = new HashSet<(int, string)>();
        List<MeshQuery<string>> queries = CreateQueries(random, host, computed);
        var values = new Dictionary<(MeshQuery, string), string?>();
        var observers = new List<Observer>();
        for (int step = 0; step < 40; step++)
        {
            for (int changes = random.Next(1, 4); changes > 0; changes--)
            {
                (MeshQuery, string) input = (new Input(random.Next(Inputs)), s_tokens[random.Next(2)]);
                values[input] = random.Next(5) is > 0 and var size ? new string('v', size) : null;
                if (host.Sources.TryGetValue(input, out MeshNode? source)) host.Graph.Set(source, values[input], error: null);
            }

            if (random.Next(3) == 0) observers.Add(host.Add(queries[random.Next(queries.Count)], s_tokens[random.Next(2)]));
            if (random.Next(4) == 0 && observers.Count > 0)
            {
                Observer removed = observers[random.Next(observers.Count)];
                observers.Remove(removed);
                host.Graph.Unobserve(removed.Node!, removed);
            }

            MeshNode[] loading = [];
            do
            {
                foreach (MeshNode node in loading) host.Graph.Set(node, values.GetValueOrDefault((node.Query, node.Reader.Token)), error: null);
                computed.Clear();
                host.Graph.Flush();
                loading = [.. host.Sources.Values.Where(static node => node.IsLoading)];
            }
            while (loading.Length > 0);
            Compare(host, observers, values);
        }
    }

    /// <summary>Creates formulas that read earlier queries, choose between them by a value, fail, and handle failures.</summary>
    private static List<MeshQuery<string>> CreateQueries(Random random, Host host, HashSet<(int, string)> computed)
    {
        List<MeshQuery<string>> queries = [.. Enumerable.Range(0, Inputs).Select(static number => new Input(number))];
        while (queries.Count < 20)
        {
            int number = queries.Count;
            MeshQuery<string>[] reads = random.GetItems(queries.ToArray(), 3);
            (bool fails, bool catches) = (random.Next(6) == 0, random.Next(3) == 0);
            queries.Add(new Formula($"f{number}", snapshot =>
            {
                // A second computation in one flush would mean that the first one saw outdated values.
                if (snapshot is MeshGraph.Computation { Token: var token } && !computed.Add((number, token)))
                    host.Bugs.Add(queries[number]);
                try
                {
                    if (snapshot.Get(reads[0]) is not { } choice) return null;
                    if (fails && choice.Length == 2) throw new ResourceException($"f{number} failed");
                    return new string('v', (choice.Length + (snapshot.Get(reads[1 + (choice.Length % 2)])?.Length ?? 0)) % 4);
                }
                catch (ResourceException) when (catches)
                {
                    return "caught";
                }
            }));
        }

        return queries;
    }

    private static void Compare(Host host, List<Observer> observers, Dictionary<(MeshQuery, string), string?> values)
    {
        var read = new HashSet<(MeshQuery, string)>();
        foreach (Observer observer in observers)
        {
            string? value = null;
            var scratch = new Scratch(observer.Node!.Reader.Token, values, read);
            string? error = Record.Exception(() => value = scratch.Get((MeshQuery<string>)observer.Node.Query))?.Message;
            Assert.Equal((value, error), (observer.Value, observer.Error));
        }

        Assert.Empty(host.Bugs);
        Assert.Equal(read.Count, host.Graph.Count);
        Assert.True(read.Where(static key => key.Item1 is Input).ToHashSet().SetEquals(host.Sources.Keys));
    }

    /// <summary>The reference model, which computes a value again for each read.</summary>
    private sealed class Scratch(string token, Dictionary<(MeshQuery, string), string?> values, HashSet<(MeshQuery, string)> read)
        : IMeshSnapshot
    {
        public MeshAgent Agent => Formula.Agent;

        public T? Get<T>(MeshQuery<T> query)
            where T : class
        {
            read.Add((query, token));
            return query is DerivedQuery<T> derived ? derived.Compute(this) : values.GetValueOrDefault((query, token)) as T;
        }

        public bool IsRejected<T>(MeshQuery<T> query)
            where T : class => false;

        public void Warn(string message) => Assert.Fail(message);
    }

    private sealed class Observer : IMeshObserver
    {
        public MeshNode? Node { get; set; }

        public string? Value { get; private set; }

        public string? Error { get; private set; }

        public void Publish(object? value, string? error) => (Value, Error) = ((string?)value, error);
    }

    private sealed class Host : IMeshGraphHost
    {
        public Host() => Graph = new MeshGraph(Formula.Agent, this);

        public MeshGraph Graph { get; }

        public Dictionary<(MeshQuery, string), MeshNode> Sources { get; } = [];

        public List<MeshQuery> Bugs { get; } = [];

        public Observer Add(MeshQuery<string> query, string token)
        {
            var observer = new Observer();
            observer.Node = Graph.Observe(query, new MeshReader(token), observer);
            return observer;
        }

        public Observer Observe(MeshQuery<string> query)
        {
            Observer observer = Add(query, "");
            Graph.Flush();
            return observer;
        }

        public void Set(int input, string? value)
        {
            Graph.Set(Sources[(new Input(input), "")], value, error: null);
            Graph.Flush();
        }

        public IDisposable StartSource(MeshNode node)
        {
            Sources.Add((node.Query, node.Reader.Token), node);
            return new Release(() => Sources.Remove((node.Query, node.Reader.Token)));
        }

        public void Warn(string message) => Assert.Fail(message);

        public void ReportBug(MeshQuery query, Exception exception) => Bugs.Add(query);
    }

    private sealed class Release(Action release) : IDisposable
    {
        public void Dispose() => release();
    }
}
