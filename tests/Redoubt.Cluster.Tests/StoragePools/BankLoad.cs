using Npgsql;

namespace Redoubt.Cluster.Tests.StoragePools;

/// <summary>One client of a <see cref="Bank"/> that works until it is disposed.</summary>
internal sealed class BankLoad : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _client;

    private BankLoad(Bank bank) => (Bank, _client) = (bank, bank.RunAsync(1, _stop.Token));

    public Bank Bank { get; }

    public static Task<BankLoad> StartAsync(string uri) => StartAsync(() => Commands.OpenAsync(uri));

    public static async Task<BankLoad> StartAsync(Func<Task<NpgsqlConnection>> connect)
    {
        var bank = new Bank(connect, scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(50), Accounts = 1000 };
        await bank.CreateAsync();
        return new BankLoad(bank);
    }

    /// <summary>It must still commit, and have lost nothing.</summary>
    /// <returns>The errors that it has seen.</returns>
    public async Task<IReadOnlyCollection<string>> FinishAsync()
    {
        await Bank.GoOnAsync(10);
        await _stop.CancelAsync();
        await _client;
        await Bank.AssertNothingLostAsync();
        return Bank.Failures;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _client;
        _stop.Dispose();
    }
}
