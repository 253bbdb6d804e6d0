using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>Writes node logs to the test output, which is shown when the test fails. Logged exceptions do not fail the test.</summary>
internal sealed class TestLog(ITestOutputHelper? output)
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Lock _gate = new();

    /// <summary>The logged lines, formatted as <c>node level: text</c>.</summary>
    public ConcurrentQueue<string> Lines { get; } = new();

    public ILogger For(string node) => new NodeLogger(this, node);

    private void Write(string node, LogLevel level, string text)
    {
        Lines.Enqueue($"{node} {level}: {text}");
        lock (_gate)
        {
            try
            {
                output?.WriteLine($"{_clock.Elapsed.TotalSeconds,8:F3} {node} {level}: {text}");
            }
            catch (InvalidOperationException)
            {
                // The test is over, and its nodes are still shutting down.
            }
        }
    }

    private sealed class NodeLogger(TestLog log, string node) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Debug;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            log.Write(node, logLevel, $"{formatter(state, exception)} {exception}");
    }
}
