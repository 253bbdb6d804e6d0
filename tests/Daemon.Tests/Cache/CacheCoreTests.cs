using Consul.Fast.Daemon.Cache.Core;

namespace Consul.Fast.Daemon.Tests.Cache;

public sealed class CacheCoreTests
{
    private static readonly CacheRules s_refreshed = CacheRules.Refreshed("refreshed");
    private static readonly CacheRules s_simple = CacheRules.Simple("simple");

    private readonly CacheCore _core = new(CacheLimits.Default);
    private TimeSpan _now = TimeSpan.FromHours(1);

    [Fact]
    public void Refreshed_entry_ignores_max_age_and_blocks_for_a_newer_index()
    {
        Entry entry = Fetched(s_refreshed, index: 7);
        _now += TimeSpan.FromHours(1);
        Assert.True(entry.Satisfies(new CacheDemand(0, TimeSpan.FromSeconds(1), MustRevalidate: true, default), _now));
        Assert.True(entry.Satisfies(new CacheDemand(6, default, false, default), _now));
        Assert.False(entry.Satisfies(new CacheDemand(7, default, false, default), _now));
    }

    [Fact]
    public void Only_so_many_entries_are_refreshed_without_a_waiting_request()
    {
        Entry watched = Open(s_refreshed, "watched"), simple = Open(s_simple, "simple"), used = Open(s_refreshed, "used");
        _core.SetWaiting(watched, isWaiting: true);
        Entry[] others = [.. Enumerable.Range(0, CacheLimits.UnwatchedMax - 1).Select(i => Open(s_refreshed, $"other {i}"))];
        Assert.Same(used, Open(s_refreshed, "used"));
        Assert.Equal(CacheLimits.UnwatchedMax + 2, _core.Count);

        Open(s_refreshed, "one more");
        _core.SetWaiting(watched, isWaiting: false);
        Assert.Equal(others[..2], others.Where(static entry => entry.IsEnded));
        Assert.Equal((false, false, false), (watched.IsEnded, simple.IsEnded, used.IsEnded));
    }

    [Fact]
    public void Simple_entry_honors_max_age_and_ignores_the_index()
    {
        Entry entry = Fetched(s_simple, index: 7);
        _now += TimeSpan.FromSeconds(5);
        Assert.Equal(TimeSpan.FromSeconds(5), entry.Age(_now));
        Assert.True(entry.Satisfies(new CacheDemand(99, default, false, default), _now));
        Assert.True(entry.Satisfies(new CacheDemand(0, TimeSpan.FromSeconds(5), false, default), _now));
        Assert.False(entry.Satisfies(new CacheDemand(0, TimeSpan.FromSeconds(4), false, default), _now));
        Assert.False(entry.Satisfies(new CacheDemand(0, default, MustRevalidate: true, default), _now));
        Assert.True(entry.SatisfiesOnError(new CacheDemand(0, TimeSpan.FromSeconds(4), false, TimeSpan.FromSeconds(1)), _now));
        Assert.False(entry.SatisfiesOnError(new CacheDemand(0, TimeSpan.FromSeconds(3), false, TimeSpan.FromSeconds(1)), _now));
        Assert.False(entry.SatisfiesOnError(new CacheDemand(0, TimeSpan.FromSeconds(4), false, default), _now));
        Begin(entry);
        Assert.True(entry.Satisfies(new CacheDemand(0, default, MustRevalidate: true, default), _now));
    }

    [Fact]
    public void Only_one_of_several_waiters_fetches()
    {
        Entry entry = Open(s_refreshed);
        Assert.True(CacheCore.Want(entry, _now));
        Assert.False(CacheCore.Want(entry, _now));
        Begin(entry);
        Assert.False(CacheCore.Want(entry, _now));
        Assert.True(_core.Succeeded(entry, "a", 1, 10, _now, 0));
        // The entry keeps refreshing in the background.
        Assert.False(CacheCore.Want(entry, _now));
    }

    [Fact]
    public void Consecutive_failures_back_off_until_a_request_arrives()
    {
        Entry entry = Fetched(s_refreshed, index: 1);
        List<double> pauses = [];
        for (int i = 0; i < 12; i++)
        {
            Begin(entry);
            Assert.True(CacheCore.Failed(entry, evicts: false, _now, chance: 0));
            pauses.Add(CacheCore.TimeToFetch(entry, _now).TotalSeconds);
        }

        Assert.Equal([0, 0, 0, 2, 4, 8, 16, 32, 60, 60, 60, 60], pauses);
        Assert.Equal(TimeSpan.FromSeconds(90), CacheCore.Retries.GetDelay(50, chance: 0.5));
        Assert.False(CacheCore.Want(entry, _now));
        Assert.Equal(TimeSpan.Zero, CacheCore.TimeToFetch(entry, _now));
        Begin(entry);
        _core.Succeeded(entry, "b", 2, 10, _now, 0);
        Begin(entry);
        CacheCore.Failed(entry, evicts: false, _now, 0);
        Assert.Equal(TimeSpan.Zero, CacheCore.TimeToFetch(entry, _now));
    }

    [Fact]
    public void Result_without_an_index_is_refreshed_only_while_a_request_waits()
    {
        Entry entry = Fetched(s_refreshed, index: 5);
        _core.SetWaiting(entry, isWaiting: true);
        Begin(entry);
        Assert.True(_core.Succeeded(entry, "a", 0, 10, _now, 0));
        Assert.Equal(1UL, entry.Index);

        _core.SetWaiting(entry, isWaiting: false);
        Begin(entry);
        Assert.False(_core.Succeeded(entry, "a", 0, 10, _now, 0));
        Assert.Equal((0, 0L), (_core.Count, _core.Bytes));
    }

    [Fact]
    public void Age_is_the_time_without_contact()
    {
        Entry entry = Fetched(s_refreshed, index: 1);
        _now += TimeSpan.FromMinutes(9);
        Begin(entry);
        Assert.Equal(TimeSpan.Zero, entry.Age(_now));
        CacheCore.Failed(entry, evicts: false, _now, 0);
        _now += TimeSpan.FromSeconds(10);
        Assert.Equal(TimeSpan.FromSeconds(10), entry.Age(_now));
        Begin(entry);
        _now += TimeSpan.FromSeconds(30);
        Assert.Equal(TimeSpan.FromSeconds(40), entry.Age(_now));
        _now += TimeSpan.FromSeconds(1);
        Assert.Equal(TimeSpan.Zero, entry.Age(_now));
        CacheCore.Failed(entry, evicts: false, _now, 0);
        Assert.NotEqual(TimeSpan.Zero, entry.Age(_now));
        Begin(entry);
        _core.Succeeded(entry, "a", 1, 10, _now, 0);
        Assert.Equal(TimeSpan.Zero, entry.Age(_now));
    }

    [Fact]
    public void Denied_token_evicts_the_entry()
    {
        Entry entry = Fetched(s_refreshed, index: 1);
        Begin(entry);
        Assert.False(CacheCore.Failed(entry, evicts: true, _now, 0));
        Assert.True(entry.IsEnded);
        Assert.Equal(1, entry.Stops);
        Assert.Equal((0, 0L), (_core.Count, _core.Bytes));
        Assert.NotSame(entry, Open(s_refreshed));
    }

    [Fact]
    public void Entry_expires_only_when_unused()
    {
        Entry requested = Fetched(s_refreshed, index: 1, subject: "asked");
        Entry forgotten = Fetched(s_refreshed, index: 1, subject: "forgotten");
        _now += TimeSpan.FromHours(71);
        Assert.Same(requested, Open(s_refreshed, "asked"));
        _now += TimeSpan.FromHours(1);
        Assert.Same(requested, Open(s_refreshed, "asked"));
        Assert.Equal((true, 1), (forgotten.IsEnded, _core.Expired));
        // The background refresh stops even if no request arrives to trigger eviction.
        Begin(requested);
        _now += TimeSpan.FromHours(72);
        Assert.False(_core.Succeeded(requested, "a", 2, 10, _now, 0));
    }

    [Fact]
    public void Size_limit_evicts_the_least_recently_used_entries()
    {
        _core.Limits = CacheLimits.Default with { Bytes = 25 };
        Entry first = Fetched(s_simple, index: 1, subject: "first");
        Entry second = Fetched(s_simple, index: 1, subject: "second");
        Open(s_simple, "first");
        Entry third = Fetched(s_simple, index: 1, subject: "third");
        Assert.Equal((false, true, false), (first.IsEnded, second.IsEnded, third.IsEnded));
        Assert.Equal(20, _core.Bytes);
        Entry huge = Open(s_simple, "huge");
        CacheCore.Want(huge, _now);
        Begin(huge);
        _core.Succeeded(huge, "huge", 1, 26, _now, 0);
        Assert.Equal((0, 0L), (_core.Count, _core.Bytes));
        // Waiting requests still get the value.
        Assert.Equal("huge", huge.Value);
    }

    [Fact]
    public void Fetch_rate_limit_applies_to_existing_entries()
    {
        Entry entry = Fetched(s_refreshed, index: 1);
        Assert.Equal(TimeSpan.Zero, _core.Begin(entry, _now));
        _core.Limits = CacheLimits.Default with { FetchRate = 0.5 };
        TimeSpan[] held = [.. Enumerable.Range(0, 4).Select(_ => _core.Begin(entry, _now))];
        Assert.Equal([0, 0, 2, 4], held.Select(static time => time.TotalSeconds));
        _now += TimeSpan.FromSeconds(8);
        Assert.Equal(TimeSpan.Zero, _core.Begin(entry, _now));
    }

    /// <summary>
    /// Under random requests, fetches, failures and backoffs, an entry never has two concurrent fetches, the byte count stays accurate and
    /// within the limit, and no waiter is left without a fetch.
    /// </summary>
    [Fact]
    public void Invariants_hold_under_random_operations()
    {
        for (int seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var core = new CacheCore(CacheLimits.Default with { Bytes = 100, FetchRate = random.Next(2) == 0 ? 1 : double.PositiveInfinity });
            var live = new List<Entry>();
            TimeSpan now = TimeSpan.Zero;
            for (int step = 0; step < 300; step++)
            {
                now += TimeSpan.FromSeconds(random.Next(10) == 0 ? random.Next(200_000) : random.Next(3));
                if (random.Next(3) == 0) Query();
                else if (live.Count > 0) Move(live[random.Next(live.Count)]);
                Assert.True(core.Bytes is >= 0 and <= 100, $"seed {seed}: {core.Bytes} bytes");
                Assert.All(live, entry => Assert.Equal(1, entry.Loops));
            }

            void Query()
            {
                CacheRules rules = random.Next(2) == 0 ? s_refreshed : s_simple;
                var entry = (Entry)core.Open(GetKey(rules, $"{random.Next(8)}"), rules, static (key, rules) => new Entry(key, rules), now);
                if (entry.Satisfies(new CacheDemand((ulong)random.Next(5), default, random.Next(5) == 0, default), now)) return;
                if (!CacheCore.Want(entry, now)) return;
                entry.Loops++;
                live.Add(entry);
            }

            void Move(Entry entry)
            {
                bool continues = true;
                if (entry.Phase == FetchPhase.Pausing)
                {
                    if (!entry.IsEnded && CacheCore.TimeToFetch(entry, now) > TimeSpan.Zero) return;
                    core.Begin(entry, now);
                    return;
                }

                continues = random.Next(4) == 0
                    ? CacheCore.Failed(entry, random.Next(4) == 0, now, random.NextDouble())
                    : core.Succeeded(entry, "value", (ulong)random.Next(5), random.Next(60), now, random.NextDouble());
                if (continues) return;
                Assert.True(entry.IsEnded || entry.Phase == FetchPhase.Idle, $"seed {seed}: nobody fetches and nobody will");
                entry.Loops--;
                live.Remove(entry);
            }
        }
    }

    private static CacheKey GetKey(CacheRules rules, string subject) => new(rules.Name, "dc1", "", subject, "");

    private Entry Open(CacheRules rules, string subject = "") =>
        (Entry)_core.Open(GetKey(rules, subject), rules, static (key, rules) => new Entry(key, rules), _now);

    private Entry Fetched(CacheRules rules, ulong index, string subject = "")
    {
        Entry entry = Open(rules, subject);
        Assert.False(entry.Satisfies(default, _now));
        Assert.True(CacheCore.Want(entry, _now));
        Begin(entry);
        Assert.Equal(rules.Refreshes, _core.Succeeded(entry, "value", index, 10, _now, 0));
        return entry;
    }

    private void Begin(Entry entry) => _core.Begin(entry, _now);

    private sealed class Entry(CacheKey key, CacheRules rules) : CacheEntry(key, rules)
    {
        /// <summary>The number of times the entry was dropped.</summary>
        public int Stops { get; private set; }

        /// <summary>The number of fetch loops running for the entry.</summary>
        public int Loops { get; set; }

        protected override void OnEnded() => Stops++;
    }
}
