using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// Starts the commands of checks and watches. Spawning blocks until the program is loaded, which is slow on a busy disk and hangs on a dead
/// one, so it runs on a few dedicated threads that exit when idle. The number of concurrent commands is bounded, regardless of the number
/// of checks. Thread safe.
/// </summary>
internal sealed class ScriptLauncher(int runningMax = ScriptLauncher.RunningMax) : IDisposable
{
    /// <summary>Each running command costs a process on the host and a file descriptor in the agent.</summary>
    private const int RunningMax = 1024;
    private const int ThreadsMax = 8;
    private const int StackBytes = 256 * 1024;
    private static readonly TimeSpan CapacityBackoff = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan EndWaitMax = TimeSpan.FromSeconds(2);

    private readonly object _gate = new();
    private readonly Queue<Order> _orders = new();
    private readonly RunSlots _slots = new(runningMax);
    private int _threads;
    private int _idle;
    private bool _disposed;

    /// <summary>Waits for a slot to run a command. Dispose the result to release the slot.</summary>
    public ValueTask<IDisposable> AcquireSlotAsync(CancellationToken stop) => _slots.AcquireAsync(stop);

    /// <summary>Starts a command. Returns an error message if it cannot be started.</summary>
    /// <param name="notEnded">Called with the error if the command cannot be killed.</param>
    /// <param name="stop">Kills the command and its descendants. If already canceled, the command is not started.</param>
    public Task<(ChildProcess? Child, string Error)> StartAsync(ScriptCommand command, Action<string> notEnded, CancellationToken stop)
    {
        var order = new Order(command, notEnded, stop);
        bool needsThread;
        lock (_gate)
        {
            _orders.Enqueue(order);
            needsThread = _orders.Count > _idle && _threads < ThreadsMax;
            if (needsThread) _threads++;
            else Monitor.Pulse(_gate);
        }

        if (needsThread) new Thread(Work, StackBytes) { IsBackground = true, Name = "start of scripts" }.Start();
        return order.Task;
    }

    /// <summary>Stops launching commands and waits, with a timeout, until those still starting have been killed.</summary>
    public void Dispose()
    {
        long end = Environment.TickCount64 + (long)EndWaitMax.TotalMilliseconds;
        lock (_gate)
        {
            _disposed = true;
            Monitor.PulseAll(_gate);
            while (_threads > 0 && end - Environment.TickCount64 is > 0 and long left) Monitor.Wait(_gate, (int)left);
        }
    }

    private void Work()
    {
        while (Take() is { } order)
        {
            // Check again for free file descriptors: many runs may have passed the first check concurrently.
            while (!order.Stop.IsCancellationRequested && !OpenFiles.OfProcess.HasCapacity(ConnectionUse.Client))
                Thread.Sleep(CapacityBackoff);
            if (order.Stop.IsCancellationRequested)
            {
                order.SetResult((null, "stopped"));
                continue;
            }

            ChildProcess? child = ChildProcess.Start(order.Command, out string error);
            // Register the kill here, not in the caller: the check may already be stopped, and the agent may exit immediately.
            child?.EndWith(order.NotEnded, order.Stop);
            if (child is null && order.Command.Args is [{ Length: > 0 } line] args)
                error = error.Replace(line, Secrets.RedactArgs(args)[0], StringComparison.Ordinal);
            order.SetResult((child, error));
        }
    }

    /// <summary>Returns the next command to start, or null if the thread should exit.</summary>
    private Order? Take()
    {
        lock (_gate)
        {
            while (!_disposed)
            {
                if (_orders.TryDequeue(out Order? order)) return order;
                _idle++;
                bool called = Monitor.Wait(_gate, IdleMax);
                _idle--;
                if (!called && _orders.Count == 0) break;
            }

            _threads--;
            Monitor.PulseAll(_gate);
            return null;
        }
    }

    private sealed class Order(ScriptCommand command, Action<string> notEnded, CancellationToken stop)
        : TaskCompletionSource<(ChildProcess? Child, string Error)>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public ScriptCommand Command { get; } = command;

        public CancellationToken Stop { get; } = stop;

        public Action<string> NotEnded { get; } = notEnded;
    }
}
