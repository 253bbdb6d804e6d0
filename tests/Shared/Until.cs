using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Consul.Fast.Tests.Harness;

/// <summary>Polls a condition until it is true, and fails the test at the deadline. The description defaults to the source text.</summary>
internal static class Until
{
    private const int PauseMaxMs = 10;

    /// <summary>A timeout that only a failing test reaches, even on a loaded machine.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    public static Task True(
        Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "", TimeSpan? deadline = null) =>
        True(condition, () => what, deadline);

    /// <param name="what">Evaluated at the deadline, so it can describe the last state.</param>
    public static Task True(Func<bool> condition, Func<string> what, TimeSpan? deadline = null) =>
        PollAsync(() => Task.FromResult(condition()), what, deadline ?? Deadline);

    public static Task True(
        Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "", TimeSpan? deadline = null) =>
        PollAsync(condition, () => what, deadline ?? Deadline);

    /// <inheritdoc cref="True(Func{bool}, Func{string}, TimeSpan?)"/>
    public static Task True(Func<Task<bool>> condition, Func<string> what, TimeSpan? deadline = null) =>
        PollAsync(condition, what, deadline ?? Deadline);

    /// <summary>Advances the clock by one step after each poll that finds the condition false.</summary>
    public static Task AdvanceUntil(
        this FakeTimeProvider time, TimeSpan step, Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        True(
            () =>
            {
                if (condition()) return true;
                time.Advance(step);
                return false;
            },
            what);

    private static async Task PollAsync(Func<Task<bool>> condition, Func<string> what, TimeSpan deadline)
    {
        var watch = Stopwatch.StartNew();
        for (int pause = 1; !await condition(); pause = Math.Min(2 * pause, PauseMaxMs))
        {
            if (watch.Elapsed > deadline) throw new TimeoutException($"Waited {watch.Elapsed.TotalSeconds:F1} s for: {what()}");
            await Task.Delay(pause);
        }
    }
}
