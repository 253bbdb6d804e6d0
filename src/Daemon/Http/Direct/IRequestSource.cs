namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>The plaintext that a client sends on a fast-path connection. Disposing the source leaves the connection open.</summary>
internal interface IRequestSource : IDisposable
{
    /// <summary>Canceled when the client has closed its sending side or the whole connection.</summary>
    CancellationToken Ended { get; }

    /// <summary>Completes when <see cref="TryReceive"/> may find data. The caller must call that method once after each wait.</summary>
    ValueTask WaitAsync();

    /// <summary>Receives the available data. Returns false if there is none, and throws if the connection is broken.</summary>
    /// <param name="count">Bytes received; 0 at the end of the input.</param>
    bool TryReceive(Span<byte> buffer, out int count);

    /// <summary>Clears the callbacks registered on <see cref="Ended"/>, because a connection outlives its requests.</summary>
    void ForgetListeners();

    /// <summary>Completes the current or next wait as if the input had ended. Thread safe.</summary>
    void Interrupt();

    /// <summary>Notifies the reader that the connection was aborted locally. Thread safe.</summary>
    void OnAborted();
}
