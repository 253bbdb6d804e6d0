namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>Limits the signing requests in flight. They start in order of arrival, unless one is expedited. Thread safe.</summary>
internal sealed class SigningQueue(int concurrency)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<(string Service, TaskCompletionSource Turn)> _waiting = [];
    private int _running;

    /// <summary>Waits for a turn. The caller must then call <see cref="Leave"/>.</summary>
    public Task EnterAsync(string service)
    {
        lock (_gate)
        {
            if (_running == concurrency)
                return _waiting.AddLast((service, new(TaskCreationOptions.RunContinuationsAsynchronously))).Value.Turn.Task;
            _running++;
            return Task.CompletedTask;
        }
    }

    public void Leave()
    {
        lock (_gate)
        {
            if (_waiting.First is not { } next)
            {
                _running--;
                return;
            }

            _waiting.Remove(next);
            next.Value.Turn.SetResult();
        }
    }

    /// <summary>Moves a service's waiting requests to the front.</summary>
    public void Expedite(string service)
    {
        lock (_gate)
        {
            for (LinkedListNode<(string Service, TaskCompletionSource Turn)>? node = _waiting.First, next; node is not null; node = next)
            {
                next = node.Next;
                if (node.Value.Service != service) continue;
                _waiting.Remove(node);
                _waiting.AddFirst(node);
            }
        }
    }
}
