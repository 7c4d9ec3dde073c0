//! The example organisms as real committees.

use std::fs;
use std::time::Duration;

use coalition::{ErrorKind, File, PeerId, Start, UniqueId};
use serde::{Deserialize, Serialize};

use crate::support::{Folder, fails, in_repository, patiently};

#[tokio::test]
async fn a_counter_answers_refuses_and_survives_a_crash_of_all_members() {
    #[derive(Serialize, Deserialize)]
    enum Command {
        Add { name: String, amount: u64 },
        Reset { name: String },
    }
    let (folder, tea) = (Folder::new("counter"), String::from("tea"));
    let mut up = folder.up_example("counter", &[&in_repository("examples/counter.toml")]);
    let network = up.network().await;
    let counter = network.bind("counter.example").await.unwrap();
    let add = async |amount| counter.execute(&Command::Add { name: tea.clone(), amount }).await;
    assert_eq!(add(3).await, Ok(3u64));
    fails(add(u64::MAX).await, ErrorKind::Refused, "limit: a total is at most");
    up.kill_members();

    let totals = counter.map::<String, u64>("totals").unwrap();
    patiently(async { while totals.sync().await.is_err() {} }).await;
    let proof = totals.prove(&tea).await.unwrap();
    assert_eq!(up.file().check_entry::<String, u64>(&proof).unwrap().value, Some(3));
    assert_eq!(counter.execute(&Command::Reset { name: tea.clone() }).await, Ok(()));
    assert_eq!(folder.coalition(r#"call run Total {"name":"tea"} --timeout 120"#), "0\n");
    let changes = counter.stream::<(String, u64, PeerId, u64)>("changes").unwrap();
    let changes = changes.subscribe(Start::Oldest).await.unwrap();
    let (name, total, by, _) = patiently(changes.next()).await.unwrap();
    assert_eq!((name, total, by), (tea, 3, network.peer_id()));
}

#[tokio::test]
async fn a_composite_observes_a_member_and_its_driver_recovers_from_an_error() {
    let (folder, id) = (Folder::new("alarm"), UniqueId::of_instance("counter"));
    let (head, output) = ("schema_version = 1\nkind = 'organism'", folder.0.join("later/alarms"));
    let totals = "{ kind = 'map', name = 'totals', layout = 'str>u64' }";
    folder.write("counter.toml", &format!("{head}\nname = 'counter'\nsurface = [{totals}]"));
    let operator = folder.coalition("key new operator.key");
    let alarm = format!(
        "{head}\nname = 'alarm'\nspan.organism = [{{ role = 'counter', stable_id = '{id}' }}]\n\
         [content]\ntype = 'alarm'\nthreshold = 10\n\
         members = [{{ stable_id = '{id}', operator = '{}' }}]",
        operator.trim()
    );
    folder.write("alarm.toml", &alarm);
    folder.write("alarm.settings.toml", &format!("file = {output:?}"));
    let up = folder.up_example("alarm", &["alarm.toml", "--with", "counter.toml"]);
    let log = || fs::read_to_string(up.dir().join("alarm-1/log")).unwrap();
    patiently(async {
        while !log().contains("No such file or directory (os error 2)") {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;
    fs::create_dir(output.parent().unwrap()).unwrap();

    let counter = File::open(up.dir().join("counter.toml")).unwrap();
    let network = up.builder().file(&counter).open().await.unwrap();
    let totals = network.bind("counter").await.unwrap().map::<String, u64>("totals").unwrap();
    totals.insert(&"rum".into(), &9).await.unwrap();
    totals.insert(&"tea".into(), &10).await.unwrap();
    let reported = network.bind("alarm").await.unwrap().stream("reported").unwrap();
    let reported = reported.subscribe(Start::Oldest).await.unwrap();
    assert_eq!(patiently(reported.next()).await, Some((id, String::from("tea"), 10u64)));
    assert!(fs::read_to_string(output).unwrap().starts_with("\"tea\" is 10\n"));
}
