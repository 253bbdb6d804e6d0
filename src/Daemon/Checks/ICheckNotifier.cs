using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>Receives check results. Must be thread safe and fast, because it is called on the thread that ran the check.</summary>
internal interface ICheckNotifier
{
    void UpdateCheck(string checkId, string status, string output);

    /// <summary>Reports a run without a result, because <see cref="CheckEnvironment.Addresses"/> excludes its target.</summary>
    void RejectCheck(string checkId, string reason)
    {
    }

    /// <summary>Returns whether a check's status is from before an unplanned restart, and no result has confirmed it.</summary>
    bool HasDoubtfulStatus(string checkId) => false;
}

/// <summary>The local agent state that alias checks read.</summary>
internal interface IAliasSource
{
    /// <summary>Returns a snapshot of all local checks.</summary>
    IReadOnlyList<HealthCheck> Checks();

    bool ServiceExists(string serviceId);

    /// <summary>Registers a callback that runs synchronously whenever a check's status or the set of services and checks changes.</summary>
    IDisposable OnHealthChanged(Action changed);
}

/// <summary>A check that runs until it is stopped. Results that arrive after the stop are dropped.</summary>
internal interface IRunningCheck
{
    /// <summary>Null until this process has a result, and for an alias check. Thread safe.</summary>
    CheckRun? LastRun => null;

    void Start();

    void Stop();
}
