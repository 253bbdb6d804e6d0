using System.Runtime.CompilerServices;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// The answers that a thread has written in its <see cref="WorkBatch"/>. They leave one right after the other at its end: a send between
/// two handlers drives their code out of the core's cache.
/// </summary>
internal sealed class ResponseBatch : IThreadPoolWorkItem
{
    /// <summary>Each holds an array, and the shared pool keeps so many for a core.</summary>
    private const int CountMax = 32;

    [ThreadStatic]
    private static ResponseBatch? _ofThread;

    private readonly List<(ResponseWriter Output, Action GoOn)> _due = [];
    private bool _isSending;

    /// <summary>Sends with the others, as far as the socket takes it, or does nothing: a flush has to follow.</summary>
    public static Turn SendAsync(ResponseWriter output)
    {
        if (!output.HoldsLittle) return default;
        ResponseBatch answers = _ofThread ??= new ResponseBatch();
        if (answers._isSending || !WorkBatch.TryDefer(answers)) return default;
        if (answers._due.Count == CountMax) answers.Execute();
        return new Turn(answers, output);
    }

    public void Execute()
    {
        _isSending = true;
        foreach ((ResponseWriter output, _) in _due) output.SendGathered();
        foreach ((_, Action goOn) in _due) goOn();
        _due.Clear();
        _isSending = false;
    }

    /// <summary>To be awaited at once.</summary>
    public readonly struct Turn(ResponseBatch? answers, ResponseWriter output) : INotifyCompletion
    {
        public bool IsCompleted => answers is null;

        public Turn GetAwaiter() => this;

        public void OnCompleted(Action continuation) => answers!._due.Add((output, continuation));

        public void GetResult()
        {
        }
    }
}
