namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Breaks a dependency cycle: a component that is created later than its consumers. Set once, during construction and before the server
/// starts.
/// </summary>
internal sealed class Deferred<T>
    where T : class
{
    private T? _value;

    public T Value => _value ?? throw new InvalidOperationException($"{typeof(T).Name} was used before it was created");

    /// <summary>Stores the component and returns it.</summary>
    public T Set(T value) => _value = _value is null ? value : throw new InvalidOperationException($"{typeof(T).Name} was created twice");
}
