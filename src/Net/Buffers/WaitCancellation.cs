namespace Consul.Fast.Net.Buffers;

/// <summary>A wait that a token can cancel. The version distinguishes it from later waits on the same object.</summary>
internal interface ICancelableWait
{
    void CancelWait(short version, CancellationToken token);
}

/// <summary>Links a wait to a cancellation token. Allocated only if the caller passes a token and actually has to wait.</summary>
internal sealed class WaitCancellation(ICancelableWait target, short version, CancellationToken token)
{
    private CancellationTokenRegistration _registration;

    public void Register() => _registration = token.UnsafeRegister(
        static state =>
        {
            var self = (WaitCancellation)state!;
            self.Cancel();
        },
        this);

    public void Unregister() => _registration.Unregister();

    private void Cancel() => target.CancelWait(version, token);
}
