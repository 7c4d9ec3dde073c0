//! Has a committee sign a text, and finds the outcome in its certified stream.
//!
//!     coalition up organisms/signer/example.toml --dir run
//!     coalition signer create run/signer.example.toml --key run/operator.key
//!     cargo run --example sign -- PATH/TO/run/signer.example.toml hello

use std::marker::PhantomData;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{bail, ensure};
use coalition::signer::{OpaqueMessage, SignatureOutcome, SignatureRequest, Signer};
use coalition::tickets::OutcomePredicate;
use coalition::{AttestationLevel, File, Network, UniqueId};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let args: Vec<_> = std::env::args().collect();
    let [_, path, text] = &args[..] else { bail!("usage: sign FILE TEXT") };
    let file = File::open(path)?;
    let network = Network::builder().file(&file).open().await?;
    let validator = OutcomePredicate::new(|o: &SignatureOutcome<OpaqueMessage>| {
        o.admissible(AttestationLevel::Software)
    });

    let signer = Signer::<OpaqueMessage>::request(&network, file.fingerprint()).await?;
    let request = SignatureRequest {
        body: text.as_bytes(),
        deadline_unix_secs: SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs() + 120,
        _phantom: PhantomData,
    };
    let signed = signer.submit(request, validator.clone()).await?;
    ensure!(signer.verify(text.as_bytes(), &signed.signature).await?);
    println!(
        "signature {}",
        signed.signature.iter().map(|b| format!("{b:02x}")).collect::<Vec<_>>().concat()
    );

    let outcomes = Signer::<OpaqueMessage>::outcomes(&network, file.fingerprint()).await?;
    let outcomes = outcomes.subscribe(validator).await?;
    loop {
        let outcome = outcomes.recv().await?.value;
        if outcome.request_id == signed.request_id {
            ensure!(outcome.signature_digest == Some(UniqueId::hash(&signed.signature)));
            println!("its outcome is certified");
            return Ok(());
        }
    }
}
