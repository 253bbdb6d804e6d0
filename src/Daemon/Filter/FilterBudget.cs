using System.Diagnostics;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Filter;

/// <summary>
/// The resources that one compiled filter may use, over all its terms and all rows. Time between rows is credited back, so a blocking
/// query that waits between evaluations starts each of them with a full budget. One thread at a time.
/// </summary>
internal sealed class FilterBudget : IMatchBudget
{
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(2);

    /// <summary>The clock is read after this many steps, which take well under a millisecond.</summary>
    private const int StepsPerCheck = 20_000;

    /// <summary>Patterns of this total size compile within about a millisecond.</summary>
    private const int InlinePatternSize = 10_000;

    /// <summary>A longer interval between two checks means that the process was paused, which is not the filter's cost.</summary>
    private static readonly TimeSpan s_maxInterval = TimeSpan.FromMilliseconds(50);

    private long _checkedAt = Stopwatch.GetTimestamp();
    private TimeSpan _spent;
    private int _steps;
    private int _patternSize;

    /// <summary>
    /// Adds a pattern's size. Returns false once the filter's patterns together exceed the size limit of a single pattern.
    /// </summary>
    public bool TryAddPattern(GoRegex regex) => (_patternSize += regex.Size) <= GoRegex.MaxSize;

    /// <exception cref="FilterTimeoutException">The time limit is exceeded.</exception>
    public bool Evaluate<T>(Predicate<T> test, T row)
    {
        TimeSpan idle = Advance();
        _spent = idle < _spent ? _spent - idle : TimeSpan.Zero;
        bool matches = test(row);
        CheckTime();
        return matches;
    }

    /// <exception cref="FilterTimeoutException">The time limit is exceeded.</exception>
    public bool IsMatch(GoRegex regex, string text)
    {
        // Compiling cannot be interrupted, so abort an inline trial run before compiling rather than after.
        if (!regex.IsCompiled && _patternSize > InlinePatternSize) FilterRunner.ChargeTrial(TimeLimit);
        return regex.IsMatch(text, this);
    }

    /// <exception cref="FilterTimeoutException">The time limit is exceeded.</exception>
    public void Charge(int steps)
    {
        _steps += steps;
        if (_steps >= StepsPerCheck) CheckTime();
    }

    private void CheckTime()
    {
        _steps = 0;
        TimeSpan elapsed = Advance();
        _spent += elapsed < s_maxInterval ? elapsed : s_maxInterval;
        if (_spent > TimeLimit) throw new FilterTimeoutException();
        FilterRunner.ChargeTrial(elapsed);
    }

    private TimeSpan Advance()
    {
        long before = _checkedAt;
        _checkedAt = Stopwatch.GetTimestamp();
        return Stopwatch.GetElapsedTime(before, _checkedAt);
    }
}

/// <summary>Aborts the evaluation of a filter. The message is the error for the caller.</summary>
internal sealed class FilterTimeoutException() : Exception(
    $"Filter evaluation exceeded the time limit of {(int)FilterBudget.TimeLimit.TotalSeconds}s: "
    + "simplify its regular expressions or narrow the query");
