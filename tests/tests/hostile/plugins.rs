//! Plugins that behave until they are given an input.

use aureole_handmade::{ATTACK_INPUT, Attack, Constant, attacks, multiply};
use aureole_tests::{Node, http};
use serde_json::{Value, json};

use crate::neighbour::{Neighbour, ended, is_unharmed, node};

fn attacked(node: &Node, attack: &Attack) -> anyhow::Result<(u16, Value)> {
    ended(node.url(), attack.name, ATTACK_INPUT)
}

#[tokio::test]
async fn every_attacking_plugin_ends_its_task_by_its_code_beside_a_neighbour_who_proves()
-> anyhow::Result<()> {
    let node = node().await?;
    let neighbour = Neighbour::of(&node);
    for attack in attacks().iter().filter(|attack| !attack.endless) {
        node.upload(attack.build()).await?;
        let (status, answer) = attacked(&node, attack)?;
        let said = format!("case {}, {}: {answer}", attack.case, attack.name);
        match attack.code {
            Some(code) => assert_eq!(
                (status, answer["code"].as_str()),
                (422, Some(code)),
                "{said}"
            ),
            None => assert_eq!(
                (status, answer["state"].as_str()),
                (200, Some("done")),
                "{said}"
            ),
        }
        let shown = answer.to_string();
        assert!(
            !shown.contains("wasm backtrace") && !shown.contains(".rs:"),
            "{said}"
        );
    }
    assert!(neighbour.done()? > 0);
    is_unharmed(&node)
}

#[tokio::test]
async fn parameters_outside_their_schema_never_reach_the_plugin() -> anyhow::Result<()> {
    let node = node().await?;
    let mut plugin = Constant::new("strict", multiply().0, multiply().1);
    plugin.params_schema = r#"{"type":"integer","maximum":3}"#.to_owned();
    plugin.input_schema = r#"{"type":"integer"}"#.to_owned();
    node.upload(plugin.build()).await?;
    let body = json!({"plugin": "strict", "params": 4}).to_string();
    let answer = http::post_json(node.url(), "/api/v1/circuits?wait=60s", &body)?;
    assert_eq!(
        (answer.status, answer.json()?["code"].clone()),
        (422, json!("params.schema"))
    );
    let answer = http::post_json(node.url(), "/api/v1/tasks/strict?wait=60s", "\"text\"")?;
    assert_eq!(
        (answer.status, answer.json()?["code"].clone()),
        (422, json!("input.schema"))
    );
    is_unharmed(&node)
}

#[tokio::test]
async fn a_check_against_a_costly_schema_ends_at_its_limit_and_the_next_one_works()
-> anyhow::Result<()> {
    let node = node().await?;
    // Each character of a text of bits keeps thousands of this pattern's states busy, and each copy tries it again.
    let mut forms = vec![json!({"type": "string", "pattern": "1[01]{2000}2"}); 100];
    forms.push(json!({"type": "integer"}));
    let schema = json!({"anyOf": forms}).to_string();
    let bits = String::from_iter((0..1000).map(|number| format!("{number:b}")));
    let mut plugin = Constant::new("costly", multiply().0, multiply().1);
    plugin.params_schema.clone_from(&schema);
    plugin.input_schema = schema;
    let circuit = node.upload(plugin.build()).await?.default_circuit;
    let circuit = circuit.ok_or_else(|| anyhow::anyhow!("the plugin has no default circuit"))?;
    let check = format!("circuits/{circuit}/check");
    for (route, body, code) in [
        (
            "tasks",
            json!({"plugin": "costly", "input": bits}),
            "input.schema",
        ),
        (
            "tasks:together",
            json!({"plugin": "costly", "params": 1, "inputs": [1, bits]}),
            "input.schema",
        ),
        (&check, json!({"input": bits}), "input.schema"),
        (
            "circuits",
            json!({"plugin": "costly", "params": bits}),
            "params.schema",
        ),
    ] {
        // On a busy machine the node may answer before the check has had its processor time.
        let answer = loop {
            let answer =
                http::post_json(node.url(), &format!("/api/v1/{route}"), &body.to_string())?
                    .json()?;
            if !answer["detail"]
                .to_string()
                .contains("other checks came first")
            {
                break answer;
            }
        };
        assert_eq!(answer["code"], code, "{answer}");
        assert!(
            answer["detail"]
                .to_string()
                .contains("1 s of processor time"),
            "{answer}"
        );
    }
    let (status, answer) = ended(node.url(), "costly", "7")?;
    assert_eq!(
        (status, answer["state"].as_str()),
        (200, Some("done")),
        "{answer}"
    );
    is_unharmed(&node)
}

mod suite_node {
    use super::*;

    #[tokio::test]
    async fn a_plugin_that_never_ends_is_stopped_after_its_processor_time_and_its_neighbour_is_not()
    -> anyhow::Result<()> {
        let node = node().await?;
        let endless = attacks()
            .into_iter()
            .find(|attack| attack.endless)
            .ok_or_else(|| anyhow::anyhow!("no attack is endless"))?;
        node.upload(endless.build()).await?;
        let neighbour = Neighbour::of(&node);
        let (status, answer) = attacked(&node, &endless)?;
        assert_eq!(
            (status, answer["code"].as_str()),
            (422, Some("plugin.timeout")),
            "{answer}"
        );
        // It had one of two slots for fifteen seconds at the least; the neighbour had the other.
        assert!(neighbour.done()? >= 3);
        is_unharmed(&node)
    }
}
